"""Implements NaCl's secretbox (XSalsa20 and Poly1305), with which a swarm encrypts its log and the key of its log.

Neither Python nor OpenSSL has this cipher. It only ever gets a few dozen bytes.
"""

import hmac
import struct

from typing import List

# Each row names the four words of a quarter round: first the columns of the state, then its rows.
QUARTERS = ((0, 4, 8, 12), (5, 9, 13, 1), (10, 14, 2, 6), (15, 3, 7, 11), (0, 1, 2, 3), (5, 6, 7, 4), (10, 11, 8, 9), (15, 12, 13, 14))
WORD = 0xFFFFFFFF


def state_of(key: bytes, middle: bytes) -> List[int]:
    return list(struct.unpack("<16I", b"expa" + key[:16] + b"nd 3" + middle + b"2-by" + key[16:] + b"te k"))


def stirred(state: List[int]) -> List[int]:
    words = list(state)
    for a, b, c, d in QUARTERS * 10:
        for target, one, other, bits in ((b, a, d, 7), (c, b, a, 9), (d, c, b, 13), (a, d, c, 18)):
            total = (words[one] + words[other]) & WORD
            words[target] ^= (total << bits | total >> (32 - bits)) & WORD
    return words


def key_stream(key: bytes, nonce: bytes, size: int) -> bytes:
    words = stirred(state_of(key, nonce[:16]))
    subkey = struct.pack("<8I", *(words[place] for place in (0, 5, 10, 15, 6, 7, 8, 9)))
    states = (state_of(subkey, nonce[16:] + struct.pack("<Q", block)) for block in range(size // 64 + 1))
    return b"".join(struct.pack("<16I", *((old + new) & WORD for old, new in zip(state, stirred(state)))) for state in states)


def tag_of(key: bytes, text: bytes) -> bytes:
    factor, total = int.from_bytes(key[:16], "little") & 0x0FFFFFFC0FFFFFFC0FFFFFFC0FFFFFFF, 0
    for at in range(0, len(text), 16):
        total = (total + int.from_bytes(text[at:at + 16] + b"\x01", "little")) * factor % (2 ** 130 - 5)
    return ((total + int.from_bytes(key[16:32], "little")) % (1 << 128)).to_bytes(16, "little")


def seal(key: bytes, nonce: bytes, plain: bytes) -> bytes:
    stream = key_stream(key, nonce, 32 + len(plain))
    text = bytes(one ^ other for one, other in zip(plain, stream[32:]))
    return tag_of(stream, text) + text


def unseal(key: bytes, nonce: bytes, box: bytes) -> bytes:
    """Raises ValueError if the key is wrong or the box is damaged."""
    if len(key) != 32 or len(nonce) != 24:
        raise ValueError("the key or the nonce has a wrong length")
    stream = key_stream(key, nonce, 16 + len(box))
    if not hmac.compare_digest(box[:16], tag_of(stream, box[16:])):
        raise ValueError("the key does not open the box")
    return bytes(one ^ other for one, other in zip(box[16:], stream[32:]))
