// The WebSocket to the station, the login, and the delivery of HALT ALL.

import { get, write } from "./dom.js";

const RETRY_MS = 500;
const DEAD_MS = 5000; // a silent socket is replaced, because a lost Wi-Fi connection does not close it
const HALT_ALL = { order: ["halt"], to: [] };

export class Link {
  known = false; // whether the station has accepted the login
  commands = true; // false if the station is read-only
  #socket = null;
  #timer = 0;
  #token = "";
  #loggingIn = false;
  #unanswered = []; // orders, oldest first; the station answers them in sequence

  /** `receive` is called with every message from the station, and `changed` when `known` may have changed. */
  constructor(receive, changed) {
    this.receive = receive;
    this.changed = changed;
    get("login").addEventListener("submit", (event) => {
      event.preventDefault();
      write(get("reply"), "", "");
      this.send({ code: get("code").value });
    });
    get("log-out").addEventListener("click", () => {
      this.#keep("");
      this.connect();
    });
    addEventListener("hashchange", () => this.connect());
  }

  get connected() {
    return this.#socket?.readyState === WebSocket.OPEN;
  }

  connect() {
    this.close();
    this.#findToken();
    this.#socket = new WebSocket(`${location.protocol === "https:" ? "wss" : "ws"}://${location.host}/air`);
    this.#socket.onopen = () => {
      this.#loggingIn = Boolean(this.#token);
      if (this.#token) this.send({ token: this.#token });
    };
    this.#socket.onmessage = (event) => this.#take(JSON.parse(event.data));
    this.#socket.onclose = () => {
      this.close();
      this.#reconnectIn(RETRY_MS);
    };
    this.#reconnectIn(DEAD_MS);
  }

  close() {
    clearTimeout(this.#timer);
    if (this.#socket) {
      Object.assign(this.#socket, { onopen: null, onmessage: null, onclose: null });
      this.#socket.close();
    }
    if (this.#unanswered.some((order) => order !== HALT_ALL)) {
      write(get("reply"), "The connection was lost before the station answered. Check the orders in force.", "error");
    }
    this.#unanswered = [];
    this.known = false;
    this.#refresh();
  }

  /** Send a message now. Only HALT ALL is kept for later: any other order may be wrong by then. */
  send(message) {
    if (!this.connected) {
      write(get("reply"), "Not sent: there is no connection to the station.", "error");
      return;
    }
    if (message.order) this.#unanswered.push(message);
    this.#socket.send(JSON.stringify(message));
  }

  /** Send HALT ALL if it is pending and the login allows it; otherwise say what it waits for. */
  deliverHalt() {
    if (!haltRequest.pending) return;
    let why = "It is sent as soon as the station is connected.";
    if (this.known) {
      why = "Waiting for the station to accept it.";
      this.send(HALT_ALL);
    } else if (this.connected) {
      why = this.commands ? "Log in, and it is sent at once." : "This console is read-only: start it with --operator.";
    }
    write(get("unsent-why"), why);
  }

  #take(message) {
    this.#reconnectIn(DEAD_MS);
    if ("commands" in message) this.commands = message.commands;
    if ("known" in message) {
      this.known = message.known;
      this.#loggingIn = false;
      this.#keep(message.known ? message.token : "");
      get("code").value = "";
      if (message.why) write(get("reply"), message.why, "error");
    }
    if ("refused" in message) {
      const isHalt = this.#unanswered.shift() === HALT_ALL;
      if (isHalt && message.refused) write(get("unsent-why"), message.refused);
      else if (isHalt && !this.#unanswered.includes(HALT_ALL)) haltRequest.pending = false;
    }
    if ("commands" in message || "known" in message) this.#refresh();
    this.receive(message);
  }

  #refresh() {
    get("login").hidden = this.known || this.#loggingIn || !this.commands || !this.connected;
    get("log-out").hidden = !this.known;
    this.deliverHalt();
    this.changed();
  }

  #reconnectIn(delay) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.connect(), delay);
  }

  /** Take the token from the address, where it must not stay, or else from storage. */
  #findToken() {
    const given = new URLSearchParams(location.hash.slice(1)).get("token");
    if (given) {
      history.replaceState(null, "", location.pathname);
      this.#keep(given);
    }
    try {
      this.#token = localStorage.getItem("token") ?? this.#token;
    } catch {
      // The browser blocks storage.
    }
  }

  #keep(token) {
    try {
      if (token) localStorage.setItem("token", token);
      else if (localStorage.getItem("token") === this.#token) localStorage.removeItem("token"); // not another tab's
    } catch {
      // Without storage, the login lasts until the page is closed.
    }
    this.#token = token;
  }
}
