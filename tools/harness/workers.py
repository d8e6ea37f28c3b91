"""Pieces of work in forked processes, which end whatever state they are in.

Not multiprocessing.Pool. It ends its workers with one SIGTERM and waits for them without a limit, but a worker with a
handler misses a signal that comes just before it waits for the pool's lock. It also waits for ever for the result of a
worker that died.
"""

import multiprocessing
import multiprocessing.connection
import time
from multiprocessing.connection import Connection
from typing import Any, Callable, Iterator, Sequence, TypeVar

from .process import Failure, Ports, terminate_as_exit

Piece = TypeVar("Piece")
Result = TypeVar("Result")

# How long an interrupted worker has to end the nodes that it started.
GRACE_SECONDS = 30.0


class _Worker:
    def __init__(self, work: Callable[[int], Any], place: int, places: int) -> None:
        self.number: int | None = None  # of the piece that it is busy with
        self.pipe, theirs = multiprocessing.Pipe()
        context = multiprocessing.get_context("fork")
        self.process = context.Process(target=self._serve, args=(theirs, work, place, places), daemon=True)
        self.process.start()
        theirs.close()

    def _serve(self, pipe: Connection, work: Callable[[int], Any], place: int, places: int) -> None:
        self.pipe.close()
        terminate_as_exit()
        Ports.take_part(place, places)
        while True:
            try:
                number = pipe.recv()
            except EOFError:
                return
            pipe.send(work(number))

    def give(self, number: int | None) -> None:
        self.number = number
        if number is not None:
            self.pipe.send(number)


def _end(workers: list[_Worker]) -> None:
    busy = [worker.process for worker in workers if worker.number is not None]
    for process in busy:
        process.terminate()
    deadline = time.monotonic() + GRACE_SECONDS
    for process in busy:
        process.join(max(0, deadline - time.monotonic()))
    for worker in workers:
        worker.process.kill()
        worker.process.join()
        worker.pipe.close()


def in_workers(work: Callable[[Piece], Result], pieces: Sequence[Piece], jobs: int) -> Iterator[Result]:
    """Yields work(piece) for each piece, as they end. So many run at a time, each worker with ports of its own."""
    numbers = iter(range(len(pieces)))
    workers: list[_Worker] = []
    try:
        for place in range(jobs):
            # Forked, so that each has the pieces and only their numbers have to be told.
            workers.append(_Worker(lambda number: work(pieces[number]), place, jobs))
            workers[-1].give(next(numbers, None))
        while busy := [worker for worker in workers if worker.number is not None]:
            ready = multiprocessing.connection.wait([worker.pipe for worker in busy])
            for worker in busy:
                if worker.pipe not in ready or worker.number is None:
                    continue
                try:
                    result = worker.pipe.recv()
                except EOFError:
                    raise Failure(f"a worker died while it ran {pieces[worker.number]}") from None
                worker.give(next(numbers, None))
                yield result
    finally:
        _end(workers)
