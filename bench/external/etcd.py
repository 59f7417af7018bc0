"""Latency of a free lock and rate of appends: three `Member` processes beside three of etcd.

All run on loopback in a network namespace of their own, sync to the same disk, and take turns in each round. Members
authenticate their messages; etcd has no TLS. A Python process drives etcd over gRPC, and each `Member` is called in its
own process. etcd's lock is measured at its best: one transaction on a lease that was granted beforehand.

The comparison needs the program etcd (``SWARM_ETCD``, or on the PATH) and ``pip install etcd-sdk-python protobuf``.

The figures are medians of the rounds. Lines have 100 bytes and come from 16 threads. The benchmark is known to work
with etcd 3.4.16 and etcd-sdk-python 0.0.7.
"""

from __future__ import annotations

import argparse
import importlib.util
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from _support import store

NAMES = ("digger", "hauler", "scout")
ALONE = ["unshare", "-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
THREADS, LINE = 16, b"x" * 100
PAUSE_S = 0.02  # between two locks, so that each finds the lock free and the log idle
PATIENCE_S = 60
MEMBER, ETCD, OLD = "Member", "etcd", "old Member"


class Calls(NamedTuple):
    """One member of any of the systems, as a program sees it."""

    leads: Callable[[], bool]
    lock: Callable[[str], AbstractContextManager[object]]
    append: Callable[[], object]


def member_calls(name: str, port: int, folder: str, old: str) -> Calls:
    """Start a `Member`, from the package in the folder `old` if that is given."""
    sys.path[:0] = [old] if old else []
    from swarm_consensus.agreement.member import member, udp  # noqa: PLC0415 - after the choice of the package

    assert member.__file__.startswith(old), f"{old} does not contain the package swarm_consensus"
    peers = {each: ("127.0.0.1", port + index) for index, each in enumerate(NAMES)}
    keys: dict[str, Any] = {} if old else {"keys": Path(folder).parent / "keys"}
    me = member.Member(name, peers, udp.Udp(name, peers), folder, **keys)
    return Calls(
        lambda: me._core.leader == NAMES.index(name),  # 0.2.0 has no public way to ask
        lambda lock: me.lock(lock, PATIENCE_S),
        lambda: me.log.append(LINE, PATIENCE_S),
    )


def etcd_calls(name: str, port: int) -> Calls:
    """Connect to one member of etcd."""
    import pyetcd  # noqa: PLC0415 - optional

    options = [("grpc.enable_http_proxy", 0)]
    client = pyetcd.client("127.0.0.1", port + NAMES.index(name), timeout=PATIENCE_S, grpc_options=options)
    lease, steps = client.lease(3600), client.transactions

    @contextmanager
    def lock(key: str) -> Any:
        granted, _ = client.transaction([steps.create(key) == 0], [steps.put(key, name, lease=lease)], [])
        assert granted
        yield
        client.delete(key)

    return Calls(lambda: client.status().leader.name == name, lock, lambda: client.put(os.urandom(8).hex(), LINE))


def lock_times(calls: Calls, seconds: float) -> list[float]:
    """Return the times, s, that it took to acquire free locks."""
    times, end = [], time.perf_counter() + seconds
    while (began := time.perf_counter()) < end:
        with calls.lock(os.urandom(8).hex()):
            times.append(time.perf_counter() - began)
        time.sleep(PAUSE_S)
    return times


def appends(calls: Calls, seconds: float) -> tuple[int, float]:
    """Append from all threads; return the number of acknowledged lines and the time taken, s."""
    counts, began = [0] * THREADS, time.perf_counter()

    def write(thread: int) -> None:
        while time.perf_counter() < began + seconds:
            calls.append()
            counts[thread] += 1

    threads = [threading.Thread(target=write, args=(thread,)) for thread in range(THREADS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return sum(counts), time.perf_counter() - began


def serve(system: str, name: str, port: int, folder: str, old: str) -> None:
    """Be one member's program: carry out the measurement that each line of input names."""
    calls = etcd_calls(name, port) if system == ETCD else member_calls(name, port, folder, old)
    calls.append()
    for line in sys.stdin:
        what, seconds = json.loads(line)
        result = calls.leads() if what == "leads" else {"locks": lock_times, "appends": appends}[what](calls, seconds)
        print(json.dumps(result), flush=True)


class Cluster:
    """The processes of one system. `stack` ends them."""

    def __init__(self, system: str, port: int, folder: Path, program: str, stack: ExitStack) -> None:
        self._stack, self._processes = stack, list[subprocess.Popen[str]]()
        if system == ETCD:
            self._start_etcd(program, port, folder)
        old = program if system == OLD else ""
        self._programs = [
            self._start([sys.executable, __file__, "--serve", json.dumps([system, name, port, str(folder), old])])
            for name in NAMES
        ]

    def _start(self, command: list[str], errors: int | None = None) -> subprocess.Popen[str]:
        plain = {key: value for key, value in os.environ.items() if not key.startswith("ETCD")}
        pipe = subprocess.PIPE
        process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=errors, text=True, env=plain)
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        self._processes.append(process)
        return process

    def _start_etcd(self, program: str, port: int, folder: Path) -> None:
        peers = {name: f"http://127.0.0.1:{port + 10 + index}" for index, name in enumerate(NAMES)}
        for index, (name, peer) in enumerate(peers.items()):
            client = f"http://127.0.0.1:{port + index}"
            flags = {
                "name": name,
                "data-dir": folder / name,
                "listen-peer-urls": peer,
                "initial-advertise-peer-urls": peer,
                "listen-client-urls": client,
                "advertise-client-urls": client,
                "initial-cluster": ",".join(f"{each}={url}" for each, url in peers.items()),
            }
            self._start([program, *(f"--{flag}={value}" for flag, value in flags.items())], subprocess.DEVNULL)
        time.sleep(3)  # the client does not wait for the server

    def call(self, leader: bool, what: str, seconds: float) -> Any:
        """Measure at the leader or at a follower."""
        program = next(each for each in self._programs if self._ask(each, "leads", 0) == leader)
        return self._ask(program, what, seconds)

    @staticmethod
    def _ask(program: subprocess.Popen[str], what: str, seconds: float) -> Any:
        assert program.stdout
        print(json.dumps([what, seconds]), file=program.stdin, flush=True)
        return json.loads(program.stdout.readline() or sys.exit("a member's program has failed; see its error above"))

    def cpu_s(self) -> float:
        """Return the processor time of all processes so far."""
        rows = [Path(f"/proc/{each.pid}/stat").read_text().rpartition(")")[2].split() for each in self._processes]
        return sum(int(row[11]) + int(row[12]) for row in rows) / os.sysconf("SC_CLK_TCK")


def measure(clusters: dict[str, Cluster], rounds: int, seconds: float) -> dict[str, dict[str, float]]:
    """Return each figure by system: the median over all locks, or over the rounds."""
    samples: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for _ in range(rounds):
        for role in ("leader", "follower"):
            for system, cluster in clusters.items():
                times = cluster.call(role == "leader", "locks", seconds)
                samples[f"free lock at the {role}, ms"][system] += [1e3 * each for each in times]
            for system, cluster in clusters.items():
                before = cluster.cpu_s()
                count, taken = cluster.call(role == "leader", "appends", seconds)
                samples[f"appends at the {role}, 1/s"][system].append(count / taken)
                samples["CPU per append, all processes, ms"][system].append(1e3 * (cluster.cpu_s() - before) / count)
    began = {system: cluster.cpu_s() for system, cluster in clusters.items()}
    time.sleep(rounds * seconds)
    for system, cluster in clusters.items():
        share = (cluster.cpu_s() - began[system]) / (rounds * seconds) / len(NAMES)
        samples["idle CPU per member, % of a core"][system].append(100 * share)
    return {name: {system: statistics.median(each) for system, each in row.items()} for name, row in samples.items()}


def speeds_beside_etcd(figures: dict[str, dict[str, float]]) -> dict[str, str]:
    """Return how many times as fast as etcd a `Member` is."""
    speeds = {}
    for role in ("leader", "follower"):
        lock, appended = figures[f"free lock at the {role}, ms"], figures[f"appends at the {role}, 1/s"]
        speeds[f"Lock at the {role}"] = f"{lock[ETCD] / lock[MEMBER]:.2f}"
        speeds[f"Appends at the {role}"] = f"{appended[MEMBER] / appended[ETCD]:.1f}"
    return speeds


def report(figures: dict[str, dict[str, float]]) -> bool:
    """Print the figures, and return whether all targets are met."""
    targets = {("free", ETCD): 1.0, ("free", OLD): 15.0, ("appends", ETCD): 0.5, ("appends", OLD): 20.0}
    met = True
    for name, row in sorted(figures.items()):
        print(f"{name}: " + ", ".join(f"{system} {value:.4g}" for system, value in row.items()))
        for system, value in row.items():
            if target := targets.get((kind := name.split()[0], system)):
                speed = value / row[MEMBER] if kind == "free" else row[MEMBER] / value
                print(f"    {speed:.3g} times as fast as {system}; target {target:g}{', MISSED' * (speed < target)}")
                met &= speed >= target
    return met


def main() -> None:
    """Run the benchmark and print its results; exit with status 1 if a target is missed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="(5)")
    parser.add_argument("--seconds", type=float, default=2.0, help="duration of each measurement (2)")
    parser.add_argument("--folder", type=Path, default=Path.cwd(), help="a folder on the disk to sync to (.)")
    parser.add_argument("--old", type=Path, help="a folder that contains swarm_consensus 0.2.0, to compare with it too")
    parser.add_argument("--serve", help=argparse.SUPPRESS)
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.serve:
        serve(*json.loads(given.serve))
        return
    if given.rounds < 1 or not given.seconds > 0:
        parser.error(f"--rounds is {given.rounds} and --seconds {given.seconds:g}, both must be positive")
    if not given.isolated:
        if shutil.which("unshare") is None or subprocess.run([*ALONE, "true"], check=False).returncode:
            print("skipped: no network namespace can be made (unshare -rn)")
            return
        os.execvp("unshare", [*ALONE, sys.executable, *sys.argv, "--isolated"])
    kind = subprocess.run(["stat", "-fc", "%T", given.folder], capture_output=True, text=True, check=False).stdout
    if kind.strip() in ("", "tmpfs", "ramfs"):
        parser.error(f"--folder is {given.folder}, must be an existing folder on a disk")
    programs = {MEMBER: ""}
    if (etcd := shutil.which(os.environ.get("SWARM_ETCD", "etcd"))) and importlib.util.find_spec("pyetcd"):
        programs[ETCD] = etcd
    else:
        print("without etcd: the program or its client is missing (see --help)")
    if given.old:
        programs[OLD] = str(given.old.resolve())
    from swarm_consensus.network.key_files import new_key  # noqa: PLC0415 - `serve` may import another version

    with tempfile.TemporaryDirectory(dir=given.folder) as home, ExitStack() as stack:
        for name in NAMES:
            new_key(Path(home) / "keys", name)
        clusters = {
            system: Cluster(system, 47100 + 100 * index, Path(home) / system, program, stack)
            for index, (system, program) in enumerate(programs.items())
        }
        figures = measure(clusters, given.rounds, given.seconds)
    if ETCD in programs:
        store(speeds_beside_etcd(figures))
    sys.exit(not report(figures))


if __name__ == "__main__":
    main()
