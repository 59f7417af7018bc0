"""Where the gateway listens, and with which token and certificate."""

from __future__ import annotations

import ipaddress
import logging
import ssl
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from aiohttp.http import HttpProcessingError

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.console.server import ServerThread
from swarm_consensus.ground_station.gateway.server import GatewayServer

VARIABLE = "SWARM_GATEWAY_TOKEN"
SHORTEST = 16  # characters of a token


@dataclass(frozen=True, slots=True)
class Endpoint:
    address: str
    port: int
    token: str
    tls: ssl.SSLContext | None = None


def endpoint(address: str, port: int, token: str, certificate: str | None, key: str | None) -> Endpoint:
    """Check the user's options. `certificate` and `key` are PEM files. Raises `InputError`."""
    if len(token) < SHORTEST or not all("!" <= each <= "~" for each in token):
        what = f"must have at least {SHORTEST} ASCII characters without spaces" if token else "is not set"
        raise InputError([f"{VARIABLE} {what}; for example: export {VARIABLE}=$(openssl rand -hex 24)"])
    if certificate is None:
        if key is not None:
            raise InputError(["--tls-key is given, but --tls-certificate is missing"])
        return Endpoint(address, port, token)
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    try:
        tls.load_cert_chain(certificate, key, password=lambda: "")
    except OSError as error:
        why = "must be a certificate and its private key in PEM format, without a password"
        why = why if isinstance(error, ssl.SSLError) else str(error.strerror).lower()
        raise InputError([f"{' and '.join(filter(None, (certificate, key)))}: {why}"]) from None
    return Endpoint(address, port, token, tls)


@contextmanager
def serving(client: SwarmClient, where: Endpoint, tell: Callable[[str], None]) -> Iterator[None]:
    """Serve a client in another thread, and `tell` the URL. Raises `SwarmError` if the port cannot be bound."""
    logging.getLogger("aiohttp.server").addFilter(_is_our_fault)
    server = ServerThread(GatewayServer(client, where.token).app(), where.address, where.port, where.tls)
    try:
        host = f"[{where.address}]" if ":" in where.address else where.address
        tell(f"{'https' if where.tls else 'http'}://{host}:{server.start()}")
        if where.tls is None and not _is_loopback(where.address):
            tell("Without --tls-certificate, anybody on the network can read the token.")
        yield
    finally:
        server.stop()


def _is_our_fault(record: logging.LogRecord) -> bool:
    """A request that is not HTTP gets its answer, and deserves no traceback."""
    return not (record.exc_info and isinstance(record.exc_info[1], HttpProcessingError))


def _is_loopback(address: str) -> bool:
    with suppress(ValueError):
        return ipaddress.ip_address(address).is_loopback
    return address == "localhost"
