"""Merkle trees: the Certificate Transparency test vectors, and the RFC's recursive definitions."""

from __future__ import annotations

from hashlib import sha256

import pytest

from swarm_consensus.network.merkle import EMPTY, MerkleError, MerkleTree

# test vectors of the reference implementation of RFC 6962: eight leaves, and the root after each
LEAVES = [
    bytes.fromhex(text)
    for text in (
        "",
        "00",
        "10",
        "2021",
        "3031",
        "40414243",
        "5051525354555657",
        "606162636465666768696a6b6c6d6e6f",
    )
]
ROOTS = [
    "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
    "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125",
    "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77",
    "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
    "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4",
    "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef",
    "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c",
    "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328",
]


def entries(count: int) -> list[bytes]:
    return [b"entry %d" % number for number in range(count)]


def textbook_root(leaves: list[bytes]) -> bytes:
    """MTH of RFC 9162, section 2.1.1, transcribed literally."""
    if not leaves:
        return sha256(b"").digest()
    if len(leaves) == 1:
        return sha256(b"\x00" + leaves[0]).digest()
    k = 1
    while k * 2 < len(leaves):
        k *= 2
    return sha256(b"\x01" + textbook_root(leaves[:k]) + textbook_root(leaves[k:])).digest()


def textbook_path(index: int, leaves: list[bytes]) -> list[bytes]:
    """PATH of RFC 9162, section 2.1.3.1, transcribed literally."""
    if len(leaves) == 1:
        return []
    k = 1
    while k * 2 < len(leaves):
        k *= 2
    if index < k:
        return [*textbook_path(index, leaves[:k]), textbook_root(leaves[k:])]
    return [*textbook_path(index - k, leaves[k:]), textbook_root(leaves[:k])]


def test_the_empty_tree_has_the_hash_of_nothing() -> None:
    assert MerkleTree().root() == EMPTY == sha256(b"").digest()
    assert len(MerkleTree()) == 0


def test_the_vectors_of_certificate_transparency() -> None:
    tree = MerkleTree()
    for leaf, root in zip(LEAVES, ROOTS, strict=True):
        tree.append(leaf)
        assert tree.root().hex() == root
    assert [tree.root(size).hex() for size in range(1, 9)] == ROOTS
    # the reference proof for index 5 of 8, which RFC 6962's implementation numbers 6
    assert [part.hex()[:8] for part in tree.inclusion(5)] == ["bc1a0643", "ca854ea1", "d37ee418"]


@pytest.mark.parametrize("count", range(40))
def test_the_root_is_the_rfcs_recursion(count: int) -> None:
    assert MerkleTree(entries(count)).root() == textbook_root(entries(count))


def test_every_proof_of_every_small_tree_is_the_rfcs_and_is_short() -> None:
    tree = MerkleTree(entries(33))
    for size in range(34):
        for index in range(size):
            proof = tree.inclusion(index, size)
            assert len(proof) <= (size - 1).bit_length()  # ceil(log2 n)
            assert proof == textbook_path(index, entries(size))


def test_out_of_range_arguments_raise_clear_errors() -> None:
    tree = MerkleTree(entries(3))
    with pytest.raises(MerkleError, match="entry 3 is not in a tree of 3, must be from 0 to 2"):
        tree.inclusion(3)
    with pytest.raises(MerkleError, match="size is 4, must be from 0 to 3, the number of entries"):
        tree.root(4)
