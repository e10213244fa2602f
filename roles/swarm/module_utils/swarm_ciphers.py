"""Decrypts with the two ciphers that lock a manager's key: AES-256-CBC (FIPS 197) and XSalsa20.

Python has neither, and openssl would need the key on its command line. They only ever get a few blocks, so they are written for brevity.
"""

import functools
import operator
import struct

from typing import List, Sequence

WORD = 0xFFFFFFFF
SALSA_QUARTERS = ((0, 4, 8, 12), (5, 9, 13, 1), (10, 14, 2, 6), (15, 3, 7, 11), (0, 1, 2, 3), (5, 6, 7, 4), (10, 11, 8, 9), (15, 12, 13, 14))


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
    return [functools.reduce(operator.xor, ((value * 0x101 >> shift) & 0xFF for shift in range(4, 9)), 0x63) for value in inverses]


def round_keys(key: bytes, box: List[int]) -> List[bytes]:
    words = [key[at:at + 4] for at in range(0, 32, 4)]
    for number in range(8, 60):
        word = words[-1] if number % 4 else bytes(box[byte] for byte in words[-1])
        if number % 8 == 0:
            word = xor(word[1:] + word[:1], [1 << (number // 8 - 1), 0, 0, 0])
        words.append(xor(words[-8], word))
    return [b"".join(words[at:at + 4]) for at in range(0, 60, 4)]


def unmixed(state: bytes) -> bytes:
    def byte_at(column: int, row: int) -> int:
        return functools.reduce(operator.xor, (times(state[column + (row + step) % 4], factor) for step, factor in enumerate((14, 11, 13, 9))))

    return bytes(byte_at(column, row) for column in range(0, 16, 4) for row in range(4))


def aes_cbc_decrypt(key: bytes, vector: bytes, data: bytes) -> bytes:
    """Returns the plaintext with its padding."""
    box = substitutions()
    keys, plain = round_keys(key, box), b""
    for at in range(0, len(data) - 15, 16):
        state = xor(data[at:at + 16], keys[14])
        for number in range(13, -1, -1):
            state = xor([box.index(state[(place - 4 * (place % 4)) % 16]) for place in range(16)], keys[number])
            state = unmixed(state) if number else state
        plain += xor(state, (vector + data)[at:at + 16])
    return plain


def salsa_start(key: bytes, middle: bytes) -> List[int]:
    return list(struct.unpack("<16I", b"expa" + key[:16] + b"nd 3" + middle + b"2-by" + key[16:] + b"te k"))


def salsa_rounds(start: List[int]) -> List[int]:
    words = list(start)
    for quarter in SALSA_QUARTERS * 10:
        for step, shift in enumerate((7, 9, 13, 18)):
            total = (words[quarter[step]] + words[quarter[step - 1]]) & WORD
            words[quarter[(step + 1) % 4]] ^= (total << shift | total >> (32 - shift)) & WORD
    return words


def secretbox_decrypt(key: bytes, nonce: bytes, box: bytes) -> bytes:
    """Opens a secretbox of NaCl without checking its tag, so the caller must have proven the key in another way."""
    mixed = salsa_rounds(salsa_start(key, nonce[:16]))
    subkey = struct.pack("<8I", *(mixed[place] for place in (0, 5, 10, 15, 6, 7, 8, 9)))
    stream = b""
    while len(stream) < len(box) + 16:
        start = salsa_start(subkey, nonce[16:] + struct.pack("<Q", len(stream) // 64))
        stream += struct.pack("<16I", *((one + other) & WORD for one, other in zip(start, salsa_rounds(start))))
    return xor(box[16:], stream[32:])
