"""The environment in which DDS starts: which domain, which interfaces, how quickly robots find each other."""

from __future__ import annotations

import os
import socket
import sys
from collections.abc import Iterator, Mapping, MutableMapping
from contextlib import contextmanager
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path

from swarm_consensus.errors import SwarmError

VISITOR, LOCAL_VISITOR = (Path(__file__).with_name(name) for name in ("visitor.xml", "visitor_local.xml"))
AIR = Path(__file__).with_name("air.xml")
_RANGE = "ROS_AUTOMATIC_DISCOVERY_RANGE"
_PROFILES = ("FASTRTPS_DEFAULT_PROFILES_FILE", "FASTDDS_DEFAULT_PROFILES_FILE")  # until Jazzy, from Kilted on
_UNICAST = ("ROS_STATIC_PEERS", "ROS_DISCOVERY_SERVER")
_LIBRARY, _MENDED = "libfastdds.so.", (3, 2, 3)
_KILTED = 9  # major version of its rclpy
_LAST_DOMAIN = 101  # the ports of higher ones may be taken as ephemeral ports on Linux
_HIGHEST_DOMAIN = 231  # the next one has the last ports that there are, too few for a swarm


def _is_new() -> bool:
    """Tell whether the installed ROS is Kilted or later."""
    try:
        return int(version("rclpy").partition(".")[0]) >= _KILTED
    except (PackageNotFoundError, ValueError):
        return False


# the same but for the name of one setting: Fast DDS refuses the whole file for a name that it doesn't know
PROFILE = Path(__file__).with_name("discovery.xml" if _is_new() else "discovery_jazzy.xml")


@contextmanager
def local_domain(environ: MutableMapping[str, str] = os.environ) -> Iterator[int]:
    """Prepare the environment for a swarm on this machine, and give the domain back at the end.

    What the user has set stays; an empty variable is not set, as for ROS itself. Otherwise: a domain in which nobody
    is, so that two runs side by side never meet, and the transport that discovery.xml describes, from which nothing
    leaves this machine.

    Parameters
    ----------
    environ
        To be changed while the ``with`` block lasts.

    Raises
    ------
    SwarmError
        If all domains are taken, or the user's is none.
    """
    defaults = _transport(environ)
    claim = None
    chosen = environ.get("ROS_DOMAIN_ID")
    if chosen:
        domain = _domain(chosen)
    else:
        domain, claim = _claim_domain()
        defaults["ROS_DOMAIN_ID"] = str(domain)
    try:
        with _defaults(environ, defaults):
            yield domain
    finally:
        if claim is not None:
            claim.close()


@contextmanager
def visiting(environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Prepare the environment for who joins a swarm for a moment: in the user's domain, understood by simulated robots.

    Parameters
    ----------
    environ
        To be changed while the ``with`` block lasts; what the user has set stays.

    Raises
    ------
    SwarmError
        If the user's domain is none.
    """
    if environ.get("ROS_DOMAIN_ID"):
        _domain(environ["ROS_DOMAIN_ID"])
    reach = environ.get(_RANGE)
    stays = reach == "LOCALHOST" or environ.get("ROS_LOCALHOST_ONLY") == "1"
    joins = _reads_profiles(environ) and reach != "OFF"
    with _defaults(environ, {profile_variable(): str(LOCAL_VISITOR if stays else VISITOR)} if joins else {}):
        yield


@contextmanager
def on_air(environ: MutableMapping[str, str] = os.environ) -> Iterator[None]:
    """Prepare the environment for a robot's node: one datagram for all who hear a frame.

    Not where the user has a profile, nor where he names peers or a discovery server, since multicast does not get
    through there; nor with a Fast DDS that would send as many copies, and each to all.

    Parameters
    ----------
    environ
        To be changed while the ``with`` block lasts.
    """
    shared = _reads_profiles(environ) and not any(map(environ.get, _UNICAST)) and sends_once(environ)
    with _defaults(environ, {profile_variable(): str(AIR)} if shared else {}):
        yield


def sends_once(environ: Mapping[str, str] = os.environ) -> bool:
    """Tell whether the installed Fast DDS sends one datagram to a multicast address that many listen at.

    Version 3 does so from 3.2.3 on. Before that it takes such an address for one of each listener's own.
    """
    if not _is_new():
        return True
    prefixes = [*filter(None, environ.get("AMENT_PREFIX_PATH", "").split(os.pathsep)), sys.prefix]
    names = [path.name for prefix in prefixes for path in Path(prefix, "lib").glob(f"{_LIBRARY}*.*.*")]
    found = [tuple(map(int, name.removeprefix(_LIBRARY).split("."))) for name in names]
    return bool(found) and min(found) >= _MENDED


@contextmanager
def _defaults(environ: MutableMapping[str, str], values: Mapping[str, str]) -> Iterator[None]:
    """Set what is not set, for a while; an empty variable is not set."""
    added = {name: value for name, value in values.items() if not environ.get(name)}
    before = {name: environ[name] for name in added if name in environ}
    environ.update(added)
    try:
        yield
    finally:
        for name in added:
            environ.pop(name, None)
        environ.update(before)


def _transport(environ: Mapping[str, str]) -> dict[str, str]:
    """Return our profile if it will be read, and a discovery range that keeps to this machine either way."""
    if not _reads_profiles(environ):
        return {_RANGE: "LOCALHOST"}
    # By itself LOCALHOST would replace the profile's transport; SYSTEM_DEFAULT leaves all to the profile.
    return {_RANGE: "SYSTEM_DEFAULT", profile_variable(): str(PROFILE)}


def _reads_profiles(environ: Mapping[str, str]) -> bool:
    """Tell whether a profile of ours will be read: by Fast DDS, and in no other's place."""
    fast_dds = "fastrtps" in (environ.get("RMW_IMPLEMENTATION") or "rmw_fastrtps_cpp")
    return fast_dds and not any(environ.get(name) for name in _PROFILES)


def profile_variable() -> str:
    """Return the name by which the installed ROS is told a profile; a newer one warns of the old name."""
    return _PROFILES[_is_new()]


def _domain(text: str) -> int:
    """Read a domain that the user chose."""
    if not (text.isascii() and text.isdigit() and int(text) <= _HIGHEST_DOMAIN):
        raise SwarmError(f"ROS_DOMAIN_ID is '{text}', must be a whole number from 0 to {_HIGHEST_DOMAIN}")
    return int(text)


def _claim_domain() -> tuple[int, socket.socket]:
    """Find a domain without participants; it is ours as long as the returned socket is open."""
    first = os.getpid() % _LAST_DOMAIN
    for offset in range(_LAST_DOMAIN):
        domain = 1 + (first + offset) % _LAST_DOMAIN
        claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            claim.bind(f"\0swarm_consensus.domain.{domain}")  # abstract: ends with the process, leaves no file
            if not _inhabited(domain):
                return domain, claim
        except OSError:
            pass
        claim.close()
    raise SwarmError(
        f"all ROS domains from 1 to {_LAST_DOMAIN} are in use on this machine; set ROS_DOMAIN_ID to share one"
    )


def _inhabited(domain: int) -> bool:
    """Return whether a participant listens at the domain's first unicast port (RTPS 2.5, section 9.6.2.4)."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind(("", 7400 + 250 * domain + 10))
        except OSError:
            return True
    return False
