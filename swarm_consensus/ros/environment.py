"""Environment variables for the middleware: domain ID, network interfaces and discovery settings.

Everything that is specific to one middleware is in this module and the XML profiles beside it. Where a setting cannot
be applied, `multicast_warning` and `shared_memory_warning` say so. A middleware that cannot be kept on this machine is
refused.
"""

from __future__ import annotations

import json
import os
import re
import socket
import sys
from collections.abc import Iterator, Mapping, MutableMapping
from contextlib import ExitStack, contextmanager, suppress
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from tempfile import NamedTemporaryFile

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.ports import listeners

VISITOR, LOCAL_VISITOR = (Path(__file__).with_name(name) for name in ("visitor.xml", "visitor_local.xml"))
AIR, RADIO = (Path(__file__).with_name(name) for name in ("air.xml", "radio.xml"))
UNICAST, LOOPBACK = (Path(__file__).with_name(name) for name in ("unicast.xml", "loopback.xml"))
SIM_NETWORK = "SWARM_SIM_NETWORK"  # 1: a simulation reaches as far as ROS's own variables say
_OUTSIDE = "SWARM_CONSENSUS_OUTSIDE"  # JSON: the values of the variables that were replaced, for the radio's process
_RANGE = "ROS_AUTOMATIC_DISCOVERY_RANGE"
_PROFILES = ("FASTRTPS_DEFAULT_PROFILES_FILE", "FASTDDS_DEFAULT_PROFILES_FILE")  # up to Jazzy; from Kilted
_PEERS = ("ROS_STATIC_PEERS", "ROS_DISCOVERY_SERVER")
# Each of these makes a participant contact other computers, or overrides the transport of its profile.
_OPENING = (*_PEERS, *_PROFILES, "ROS_LOCALHOST_ONLY", "ROS2_EASY_MODE", "FASTDDS_ENVIRONMENT_FILE")
# A process that dies can leave shared memory locked, which blocks its peers for seconds. LOCALHOST ignores this.
_UDP_ONLY = {"FASTDDS_BUILTIN_TRANSPORTS": "UDPv4"}
# rmw_cyclonedds allows 33 processes on a machine by default; a domain has ports for 120.
_CYCLONE_LOCAL = {
    "CYCLONEDDS_URI": "<Discovery><MaxAutoParticipantIndex>119</MaxAutoParticipantIndex>"
    '<Peers><Peer address="localhost"/></Peers></Discovery>'
}
_CYCLONE_LOOPBACK = '<General><Interfaces><NetworkInterface address="127.0.0.1"/></Interfaces></General>'
_LIBRARY, _FIXED_IN = "libfastdds.so.", (3, 2, 3)
_PORT_LOCK = re.compile(r"/fast\w+_port\d+_el$")  # held open by the process that listens on a shared-memory port
_KILTED = 9  # rclpy's major version in Kilted
_LAST_DOMAIN = 101  # higher domains overlap Linux's ephemeral port range
_HIGHEST_DOMAIN = 231  # domain 232 has too few ports left for a swarm


def _is_new() -> bool:
    """Return whether the installed ROS is Kilted or later."""
    try:
        return int(version("rclpy").partition(".")[0]) >= _KILTED
    except (PackageNotFoundError, ValueError):
        return False


# The two files differ in the name of one setting. Fast DDS rejects a whole file that has an unknown name.
PROFILE = Path(__file__).with_name("discovery.xml" if _is_new() else "discovery_jazzy.xml")


def middleware(environ: Mapping[str, str] = os.environ) -> str:
    """Return the name of the middleware in use, such as ``rmw_fastrtps_cpp``, if ROS is installed.

    The default depends on what is installed, so without ``RMW_IMPLEMENTATION`` only rclpy knows it.
    """
    if environ.get("RMW_IMPLEMENTATION"):
        return environ["RMW_IMPLEMENTATION"]
    try:
        from rclpy.utilities import get_rmw_implementation_identifier  # noqa: PLC0415 - ROS is optional
    except ImportError:
        return "rmw_fastrtps_cpp"  # as the wheels would install
    return str(get_rmw_implementation_identifier())


@contextmanager
def local_domain(environ: MutableMapping[str, str] = os.environ, inputs: bool = False) -> Iterator[int]:
    """Set up the environment for a swarm on this machine within a ``with`` block, and yield the domain ID.

    The domain is the user's, or else an unused one, so that concurrent runs are isolated. The other variables are
    `simulation_variables` with the profile discovery.xml. Set `inputs` if the user's programs publish to the robots,
    which that profile otherwise prevents.

    Raises `SwarmError` if all domains are in use, the user's domain ID is invalid, or the middleware is unsuitable.
    """
    with ExitStack() as stack:
        profile = stack.enter_context(_with_usual_readers(PROFILE)) if inputs else str(PROFILE)
        variables = simulation_variables(environ, profile)
        chosen = environ.get("ROS_DOMAIN_ID")
        if chosen:
            domain = _domain(chosen)
        else:
            domain, claim = _claim_domain()
            stack.enter_context(claim)
            variables["ROS_DOMAIN_ID"] = str(domain)
        with replaced(variables, environ):
            yield domain


def simulation_variables(environ: Mapping[str, str] = os.environ, profile: str = str(LOOPBACK)) -> dict[str, str]:
    """Return the variables that keep a simulation on this machine, with its frames and Gazebo's topics.

    There are none if the user has set `SIM_NETWORK`. Raises `SwarmError` if the middleware cannot be kept there.
    """
    opened = environ.get(SIM_NETWORK, "")
    if opened not in ("", "0", "1"):
        raise SwarmError(f"{SIM_NETWORK} is '{opened}', must be 1 to let a simulation use the network, or 0")
    if opened == "1":
        return {}
    variables = _loopback(environ, profile, f"if no real robot is on the network, set {SIM_NETWORK}=1")
    for_frames = dict.fromkeys(variables, "") | {_RANGE: "LOCALHOST"}
    return variables | {_OUTSIDE: json.dumps(for_frames), "GZ_IP": "127.0.0.1"}


def on_board_variables(environ: Mapping[str, str] = os.environ) -> dict[str, str]:
    """Return the variables with which no other computer can reach a process. Its radio keeps the user's settings.

    Raises `SwarmError` if the middleware cannot be kept on this machine.
    """
    variables = _loopback(environ, str(LOOPBACK), "if every computer on the network is trusted, set on_board:=false")
    before = {name: environ.get(name, "") for name in variables} | json.loads(environ.get(_OUTSIDE) or "{}")
    return variables | {_OUTSIDE: json.dumps(before)}


def unannounced_variables(environ: Mapping[str, str] = os.environ) -> dict[str, str]:
    """Return the variables with which other computers find a process only as a static peer."""
    return {_RANGE: "LOCALHOST"} if reaches_network(environ) else {}


def _loopback(environ: Mapping[str, str], profile: str, way_out: str) -> dict[str, str]:
    """Return the variables that bind the middleware to 127.0.0.1, whatever else the user has set."""
    name = middleware(environ)
    cleared = {variable: "" for variable in _OPENING if environ.get(variable)}
    if "fastrtps" in name:
        # LOCALHOST would add a transport for all interfaces. A default file in the working directory would win.
        return cleared | {_RANGE: "SYSTEM_DEFAULT", profile_variable(): profile, "SKIP_DEFAULT_XML_FILE": "1"}
    if "cyclonedds" in name:
        return cleared | {_RANGE: "LOCALHOST", "CYCLONEDDS_URI": _CYCLONE_LOOPBACK + _CYCLONE_LOCAL["CYCLONEDDS_URI"]}
    raise SwarmError(
        f"the middleware is {name}, which cannot be kept on this computer:"
        f" set RMW_IMPLEMENTATION=rmw_fastrtps_cpp; or, {way_out}"
    )


def is_bound_to_loopback(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether the variables ask Fast DDS to listen only on 127.0.0.1."""
    return bool(environ.get(_OUTSIDE)) and environ.get(_RANGE) == "SYSTEM_DEFAULT"


def _outside(environ: Mapping[str, str]) -> dict[str, str]:
    """Return the environment that applies to frames: that from before `on_board_variables`."""
    before = json.loads(environ.get(_OUTSIDE) or "{}") | {_OUTSIDE: ""}
    return {name: value for name, value in {**environ, **before}.items() if value or name not in before}


def frames_leave(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether the user's own settings let DDS reach other computers."""
    outside = _outside(environ)
    return outside.get(_RANGE) != "OFF" and (not _is_local(outside) or any(map(outside.get, _PEERS)))


@contextmanager
def _with_usual_readers(profile: Path) -> Iterator[str]:
    """Yield the path of a temporary copy of a profile, with readers that match a writer with default settings."""
    text = profile.read_text(encoding="utf-8")
    with NamedTemporaryFile("w", encoding="utf-8", prefix="swarm_consensus_", suffix=".xml") as copy:
        copy.write(re.sub(r'<data_reader profile_name="quiet_reader".*?</data_reader>', "", text, flags=re.DOTALL))
        copy.flush()
        yield copy.name


@contextmanager
def client_environment(environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Set up the environment for a short-lived client, in the user's domain and compatible with simulated robots.

    Variables that the user has set are kept. Raises `SwarmError` if the user's domain ID is invalid.
    """
    if environ.get("ROS_DOMAIN_ID"):
        _domain(environ["ROS_DOMAIN_ID"])
    profile = {profile_variable(): str(LOCAL_VISITOR if _is_local(environ) else VISITOR)}
    settings = profile if _reads_profiles(environ) else _cyclone(environ)
    with _defaults(environ, {} if environ.get(_RANGE) == "OFF" else settings):
        yield


@contextmanager
def robot_environment(environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Set up the environment for a robot node: it receives by UDP, and sends each frame as one multicast datagram.

    It does not multicast in the cases that `multicast_warning` reports.
    """
    profile = {profile_variable(): str(UNICAST if multicast_warning(environ) else AIR)}
    with _defaults(environ, _UDP_ONLY | (profile if _reads_profiles(environ) else {})):
        yield


@contextmanager
def deadman_environment(environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Set up the environment for the deadman, so that its stop needs no lock that a dead robot node may hold."""
    loopback = {_RANGE: "SYSTEM_DEFAULT", "ROS_LOCALHOST_ONLY": "", profile_variable(): str(LOCAL_VISITOR)}
    reaches_only_loopback = _is_local(environ) and _reads_profiles(environ) and not any(map(environ.get, _PEERS))
    with _defaults(environ, _UDP_ONLY), replaced(loopback if reaches_only_loopback else {}, environ):
        yield


def _is_local(environ: Mapping[str, str]) -> bool:
    return environ.get(_RANGE) == "LOCALHOST" or environ.get("ROS_LOCALHOST_ONLY") == "1"


def reaches_network(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether ROS discovers other computers, as it does by default."""
    return environ.get(_RANGE, "") in ("", "SUBNET") and environ.get("ROS_LOCALHOST_ONLY") != "1"


def radio_variables(environ: Mapping[str, str] = os.environ) -> dict[str, str]:
    """Return the environment of the radio's own process. It has no shared memory, which it would leak if killed."""
    outside = _outside(environ)
    with robot_environment(outside):
        wide = {_RANGE: "SUBNET"} if outside.get(_RANGE) == "LOCALHOST" else {}
        profile = {name: str(RADIO) for name in _PROFILES if outside.get(name) == str(AIR)}
        return {**outside, **wide, **profile, "ROS_LOCALHOST_ONLY": ""}


def multicast_warning(environ: Mapping[str, str] = os.environ) -> str:
    """Return why a robot node does not configure one multicast datagram per frame, and the repair, or '' if it does."""
    environ = _outside(environ)
    name = middleware(environ)
    own = [variable for variable in _PROFILES if environ.get(variable) not in (None, "", str(AIR), str(UNICAST))]
    peers = [variable for variable in _PEERS if environ.get(variable)]
    if "zenoh" in name:
        why = f"{name} sends through routers; run one on each robot, or its failure cuts off all of them"
    elif "cyclonedds" in name:
        why = f"{name} multicasts only if General/AllowMulticast in CYCLONEDDS_URI permits it; on Wi-Fi set it to true"
    elif "fastrtps" not in name:
        why = f"configure multicast for /swarm/air in {name}, if it has such a setting"
    elif peers:
        why = f"{peers[0]} is set, which implies a network without multicast"
    elif own:
        why = f"{own[0]} is set; add the data_reader of {AIR} to that profile"
    elif not sends_once(environ):
        why = "the installed Fast DDS is not known to be 3.2.3 or later; update it"
    else:
        return ""
    return f"each frame may be sent once per subscriber, which limits the size of the swarm: {why}"


def shared_memory_warning() -> str:
    """Return a warning if the user's settings make the nodes of this process receive by shared memory, or ''."""
    for descriptor in Path("/proc/self/fd").glob("*"):
        with suppress(OSError):  # it was closed meanwhile
            if _PORT_LOCK.search(str(descriptor.readlink())):
                return (
                    "this node receives by shared memory, so the base may stop seconds late if the robot node dies;"
                    " make sure that the base's driver runs without shared memory (see docs/bases.md)"
                )
    return ""


def sends_once(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether the installed Fast DDS sends one datagram to a multicast address with many subscribers.

    Version 3 does so from 3.2.3. Earlier 3.x releases treat the address as each subscriber's own.
    """
    if not _is_new():
        return True
    prefixes = [*filter(None, environ.get("AMENT_PREFIX_PATH", "").split(os.pathsep)), sys.prefix]
    patterns = (f"lib/{_LIBRARY}*.*.*", f"lib/*-linux-gnu/{_LIBRARY}*.*.*")
    names = [path.name for prefix in prefixes for each in patterns for path in Path(prefix).glob(each)]
    found = [tuple(map(int, name.removeprefix(_LIBRARY).split("."))) for name in names]
    return bool(found) and min(found) >= _FIXED_IN


@contextmanager
def _defaults(environ: MutableMapping[str, str], values: Mapping[str, str]) -> Iterator[None]:
    """Set unset or empty variables within a ``with`` block."""
    with replaced({name: value for name, value in values.items() if not environ.get(name)}, environ):
        yield


@contextmanager
def replaced(values: Mapping[str, str], environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Set variables within a ``with`` block."""
    before = {name: environ[name] for name in values if name in environ}
    environ.update(values)
    try:
        yield
    finally:
        for name in values:
            environ.pop(name, None)
        environ.update(before)


def _cyclone(environ: Mapping[str, str]) -> dict[str, str]:
    """Return the settings with which Cyclone DDS finds all local processes; none for another middleware."""
    return _CYCLONE_LOCAL if "cyclonedds" in middleware(environ) else {}


def _reads_profiles(environ: Mapping[str, str]) -> bool:
    """Return whether our profile will be read: the middleware is Fast DDS, and the user has set no profile."""
    return "fastrtps" in middleware(environ) and not any(environ.get(name) for name in _PROFILES)


def profile_variable() -> str:
    """Return the variable that names a profile in the installed ROS. Newer versions warn about the old name."""
    return _PROFILES[_is_new()]


def _domain(text: str) -> int:
    """Parse a domain ID set by the user."""
    if not (text.isascii() and text.isdigit() and int(text) <= _HIGHEST_DOMAIN):
        raise SwarmError(f"ROS_DOMAIN_ID is '{text}', must be a whole number from 0 to {_HIGHEST_DOMAIN}")
    return int(text)


def _claim_domain() -> tuple[int, socket.socket]:
    """Find a domain without participants, and reserve it for as long as the returned socket is open."""
    first = os.getpid() % _LAST_DOMAIN
    for offset in range(_LAST_DOMAIN):
        domain = 1 + (first + offset) % _LAST_DOMAIN
        claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            claim.bind(f"\0swarm_consensus.domain.{domain}")  # abstract socket: released at exit, leaves no file
            if not listeners(domain):
                return domain, claim
        except OSError:
            pass
        claim.close()
    raise SwarmError(
        f"all ROS domains from 1 to {_LAST_DOMAIN} are in use on this machine; set ROS_DOMAIN_ID to share one"
    )
