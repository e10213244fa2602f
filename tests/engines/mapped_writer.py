"""A program that writes through mmap, and so changes its file without changing the file's times.

For each line on its socket, it writes the next number into every page, from the first to the last, and then answers
with that number.
"""

import mmap
import socket
import sys

SIZE = 16 << 20

if __name__ == "__main__":
    with open(sys.argv[1], "w+b") as file, socket.socket(socket.AF_UNIX) as server:
        file.truncate(SIZE)
        numbers = memoryview(mmap.mmap(file.fileno(), SIZE)).cast("Q")
        server.bind(sys.argv[2])
        server.listen()
        client = server.accept()[0]
        for number, _line in enumerate(client.makefile("rb"), 1):
            for index in range(0, len(numbers), mmap.PAGESIZE // 8):
                numbers[index] = number
            client.sendall(b"%d\n" % number)
