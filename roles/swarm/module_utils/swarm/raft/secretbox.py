"""Implements NaCl's secretbox (XSalsa20 and Poly1305), with which a swarm encrypts its log and the key of its log.

Neither Python nor OpenSSL has this cipher. For speed, one long integer holds the same word of many blocks, each in 64
bits of its own.
"""

import hmac
import io
import itertools
import struct

from array import array
from typing import Iterator, List, Optional, Tuple

# Each row names the four words of a quarter round: first the columns of the state, then its rows.
QUARTERS = (
    (0, 4, 8, 12),
    (5, 9, 13, 1),
    (10, 14, 2, 6),
    (15, 3, 7, 11),
    (0, 1, 2, 3),
    (5, 6, 7, 4),
    (10, 11, 8, 9),
    (15, 12, 13, 14),
)
BLOCK = 64
BLOCKS_AT_ONCE = 1024
PRIME = 2**130 - 5


def state_of(key: bytes, middle: bytes) -> bytes:
    return b"".join((b"expa", key[:16], b"nd 3", middle, b"2-by", key[16:], b"te k"))


def stirred(states: bytes, adds_input: bool) -> bytes:
    count = len(states) // BLOCK
    mask = int.from_bytes(b"\xff\xff\xff\xff\0\0\0\0" * count, "little")
    blocks, spaced, first = array("I", states), array("I", bytes(8 * count)), []
    for place in range(16):
        spaced[::2] = blocks[place::16]
        first.append(int.from_bytes(spaced.tobytes(), "little"))
    words = list(first)
    for a, b, c, d in QUARTERS * 10:
        for target, one, other, bits in ((b, a, d, 7), (c, b, a, 9), (d, c, b, 13), (a, d, c, 18)):
            total = (words[one] + words[other]) & mask
            words[target] ^= (total << bits | total >> (32 - bits)) & mask
    for place, word in enumerate(words):
        blocks[place::16] = array("I", (word + first[place] if adds_input else word).to_bytes(8 * count, "little"))[::2]
    return blocks.tobytes()


def all_stirred(states: Iterator[bytes], adds_input: bool) -> io.BytesIO:
    batches = iter(lambda: b"".join(itertools.islice(states, BLOCKS_AT_ONCE)), b"")
    return io.BytesIO(b"".join(stirred(batch, adds_input) for batch in batches))


def key_streams(key: bytes, wanted: List[Tuple[bytes, int]]) -> List[bytes]:
    """Returns a stream for each nonce, of at least the size beside it."""

    def states() -> Iterator[bytes]:
        seeds = all_stirred((state_of(key, nonce[:16]) for nonce, _size in wanted), False)
        for nonce, size in wanted:
            seed = seeds.read(BLOCK)
            subkey = seed[:4] + seed[20:24] + seed[40:44] + seed[60:] + seed[24:40]
            for block in range(size // BLOCK + 1):
                yield state_of(subkey, nonce[16:] + struct.pack("<Q", block))

    streams = all_stirred(states(), True)
    return [streams.read((size // BLOCK + 1) * BLOCK) for _nonce, size in wanted]


def tag_of(key: bytes, text: bytes) -> bytes:
    factor, total = int.from_bytes(key[:16], "little") & 0x0FFFFFFC0FFFFFFC0FFFFFFC0FFFFFFF, 0
    for at in range(0, len(text), 16):
        total = (total + int.from_bytes(text[at : at + 16] + b"\x01", "little")) * factor % PRIME
    return ((total + int.from_bytes(key[16:32], "little")) % (1 << 128)).to_bytes(16, "little")


def masked(text: bytes, stream: bytes) -> bytes:
    """The first 32 bytes of the stream are the key of the tag."""
    step = BLOCK * BLOCKS_AT_ONCE
    parts = ((text[at : at + step], 32 + at) for at in range(0, len(text), step))
    return b"".join(
        (int.from_bytes(part, "little") ^ int.from_bytes(stream[at : at + len(part)], "little")).to_bytes(
            len(part), "little"
        )
        for part, at in parts
    )


def seal(key: bytes, nonce: bytes, plain: bytes) -> bytes:
    stream = key_streams(key, [(nonce, 32 + len(plain))])[0]
    text = masked(plain, stream)
    return tag_of(stream, text) + text


def unseal_all(key: bytes, boxes: List[Tuple[bytes, bytes]]) -> List[Optional[bytes]]:
    """Takes pairs of a nonce and a box. A box that is damaged or has another key gives None."""
    if len(key) != 32 or any(len(nonce) != 24 for nonce, _box in boxes):
        raise ValueError("the key or the nonce has a wrong length")
    streams = key_streams(key, [(nonce, 16 + len(box)) for nonce, box in boxes])
    return [
        masked(box[16:], stream) if hmac.compare_digest(box[:16], tag_of(stream, box[16:])) else None
        for (_nonce, box), stream in zip(boxes, streams)
    ]


def unseal(key: bytes, nonce: bytes, box: bytes) -> bytes:
    """Raises ValueError if the key is wrong or the box is damaged."""
    plain = unseal_all(key, [(nonce, box)])[0]
    if plain is None:
        raise ValueError("the key does not open the box")
    return plain
