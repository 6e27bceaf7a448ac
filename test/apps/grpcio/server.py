"""Serves notes.proto with TLS and deflate, and serves what it has counted as JSON on a second port."""

import asyncio
import json
import os
from collections import Counter, defaultdict
from contextlib import contextmanager

import grpc

messages, services = grpc.protos_and_services("notes.proto")
PADDING = "x" * 10_000

counts = Counter()
open_calls = Counter()
posted = defaultdict(asyncio.Queue)


@contextmanager
def counted(method):
    counts[f"{method} calls"] += 1
    open_calls[method] += 1
    counts["most at once"] = max(counts["most at once"], open_calls["Chat"])
    try:
        yield
        counts[f"{method} completed"] += 1
    finally:
        open_calls[method] -= 1


def note(method, text):
    counts[f"{method} sent"] += 1
    return messages.Note(text=text, padding=PADDING)


class Notes(services.NotesServicer):
    async def Watch(self, request, context):
        with counted("Watch"):
            await context.write(note("Watch", "welcome"))
            while True:
                await context.write(note("Watch", await posted[request.author].get()))

    async def Post(self, request, context):
        with counted("Post"):
            posted[request.author].put_nowait(request.text)
            return messages.Total(notes=1, padding=PADDING)

    async def Upload(self, requests, context):
        with counted("Upload"):
            notes = len([request async for request in requests])
            counts["Upload received"] += notes
            return messages.Total(notes=notes, padding=PADDING)

    async def Chat(self, requests, context):
        with counted("Chat"):
            async for request in requests:
                counts["Chat received"] += 1
                await context.write(note("Chat", request.text))


async def serve_counts(reader, writer):
    await reader.readuntil(b"\r\n\r\n")
    # The counts are final only when every call has ended.
    while open_calls.total() > 0:
        await asyncio.sleep(0.05)
    writer.write(b"HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n" + json.dumps(counts).encode())
    writer.close()


async def main():
    heartbeat_ms = os.environ.get("HEARTBEAT_MS")
    options = [("grpc.keepalive_time_ms", int(heartbeat_ms))] if heartbeat_ms else []
    server = grpc.aio.server(options=options, compression=grpc.Compression.Deflate)
    services.add_NotesServicer_to_server(Notes(), server)
    identity = (os.environ["TLS_KEY"].encode(), os.environ["TLS_CERT"].encode())
    server.add_secure_port(f"127.0.0.1:{os.environ['PORT']}", grpc.ssl_server_credentials([identity]))
    await server.start()
    await asyncio.start_server(serve_counts, "127.0.0.1", int(os.environ["COUNTS_PORT"]))
    await server.wait_for_termination()


asyncio.run(main())
