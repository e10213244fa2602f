"""Decrypts AES-256-CBC (FIPS 197), which locks a manager's key.

Python lacks this cipher, and openssl would need the key on its command line. It only ever gets a few blocks, so it is
written for brevity.
"""

import functools
import operator

from typing import List, Sequence


def xor(one: Sequence[int], other: Sequence[int]) -> bytes:
    return bytes(map(operator.xor, one, other))


def times(value: int, factor: int) -> int:
    """Multiplies in the field of AES."""
    product = 0
    while factor:
        product ^= value if factor & 1 else 0
        value, factor = (value << 1) ^ (0x11B if value & 0x80 else 0), factor >> 1
    return product


def substitutions() -> List[int]:
    powers = [1]
    while len(powers) < 255:
        powers.append(times(powers[-1], 3))
    inverses = [0] + [powers[-powers.index(value)] for value in range(1, 256)]
    return [
        functools.reduce(operator.xor, ((value * 0x101 >> shift) & 0xFF for shift in range(4, 9)), 0x63)
        for value in inverses
    ]


def round_keys(key: bytes, box: List[int]) -> List[bytes]:
    words = [key[at : at + 4] for at in range(0, 32, 4)]
    for number in range(8, 60):
        word = words[-1] if number % 4 else bytes(box[byte] for byte in words[-1])
        if number % 8 == 0:
            word = xor(word[1:] + word[:1], [1 << (number // 8 - 1), 0, 0, 0])
        words.append(xor(words[-8], word))
    return [b"".join(words[at : at + 4]) for at in range(0, 60, 4)]


def unmixed(state: bytes) -> bytes:
    def byte_at(column: int, row: int) -> int:
        return functools.reduce(
            operator.xor,
            (times(state[column + (row + step) % 4], factor) for step, factor in enumerate((14, 11, 13, 9))),
        )

    return bytes(byte_at(column, row) for column in range(0, 16, 4) for row in range(4))


def aes_cbc_decrypt(key: bytes, vector: bytes, data: bytes) -> bytes:
    """Returns the plaintext with its padding."""
    box = substitutions()
    keys, plain = round_keys(key, box), b""
    for at in range(0, len(data) - 15, 16):
        state = xor(data[at : at + 16], keys[14])
        for number in range(13, -1, -1):
            state = xor([box.index(state[(place - 4 * (place % 4)) % 16]) for place in range(16)], keys[number])
            state = unmixed(state) if number else state
        plain += xor(state, (vector + data)[at : at + 16])
    return plain
