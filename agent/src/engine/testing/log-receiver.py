"""A Fluentd or GELF receiver on loopback. Usage: log-receiver.py fluentd|gelf-tcp|gelf-udp PORT

Prints "ready", and then each message as a line of JSON. Debian has no server for these protocols.
"""
import json
import socket
import struct
import sys
import threading
import zlib

import msgpack

kind, port = sys.argv[1], int(sys.argv[2])
lock = threading.Lock()


def emit(messages):
    with lock:
        sys.stdout.write("".join(json.dumps(message) + "\n" for message in messages))
        sys.stdout.flush()


def fluentd(connection):
    unpacker = msgpack.Unpacker(ext_hook=lambda code, data: list(struct.unpack(">II", data)))
    while data := connection.recv(1 << 20):
        unpacker.feed(data)
        for tag, entries, options in unpacker:
            emit({"tag": tag, "time": time, **record} for time, record in entries)
            if "chunk" in options:
                connection.sendall(msgpack.packb({"ack": options["chunk"]}))


def gelf_tcp(connection):
    rest = b""
    while data := connection.recv(1 << 20):
        *messages, rest = (rest + data).split(b"\0")
        emit(json.loads(message) for message in messages)


def gelf_udp(server):
    chunks = {}
    while True:
        data, count = server.recv(1420), 1
        if data[:2] == b"\x1e\x0f":
            parts, count = chunks.setdefault(data[2:10], {}), data[11]
            parts[data[10]] = data[12:]
            if len(parts) < count:
                continue
            data = b"".join(parts[index] for index in range(count))
        compression = {0x1F: "gzip", 0x78: "zlib"}.get(data[0], "none")
        text = data if compression == "none" else zlib.decompress(data, 47)
        emit([{"compression": compression, "chunks": count, **json.loads(text)}])


if kind == "gelf-udp":
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", port))
    emit(["ready"])
    gelf_udp(server)
else:
    server = socket.create_server(("127.0.0.1", port))
    emit(["ready"])
    while True:
        serve = fluentd if kind == "fluentd" else gelf_tcp
        threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
