// Records a press of HALT ALL until the station has accepted it, also across a reload. link.js sends it.
// This is a classic script: it runs before the button exists, so no press is lost while the modules load.

window.haltRequest = {
  onPress() {},

  get pending() {
    return document.documentElement.classList.contains("halt-pending");
  },

  set pending(value) {
    document.documentElement.classList.toggle("halt-pending", value);
    try {
      sessionStorage.setItem("halt", value);
    } catch {
      // Without storage, the request lasts until the page is closed.
    }
  },
};

try {
  haltRequest.pending = sessionStorage.getItem("halt") === "true";
} catch {
  // The browser blocks storage.
}

addEventListener("click", (event) => {
  if (event.target.id === "halt") {
    haltRequest.pending = true;
    haltRequest.onPress();
  } else if (event.target.id === "withdraw") {
    haltRequest.pending = false;
  }
});
