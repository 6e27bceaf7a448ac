"""Independent visitors who come in bursts. Each asks for one page, with a number that no other visitor has."""
import os
import random
import time

from gevent.ssl import create_default_context
from locust import FastHttpUser, task
from locust.exception import StopUser

SECONDS, BURST_RATE = float(os.environ["LOAD_SECONDS"]), float(os.environ["BURST_RATE"])
QUIET_RATE = 12
# The period is no whole number, so that bursts begin anywhere within a second of the log.
PERIOD_SECONDS, BURST_SECONDS = 7.3, 3


def draw_visits():
    dice, due = random.Random(1), 0
    while (due := due + dice.expovariate(BURST_RATE)) < SECONDS:
        if due % PERIOD_SECONDS > PERIOD_SECONDS - BURST_SECONDS or dice.random() < QUIET_RATE / BURST_RATE:
            yield due, dice.choice(["product", "list", "search", "checkout"])


visits = enumerate(draw_visits())
tls = create_default_context(cafile=os.environ["SSL_CERT_FILE"])
# Locust needs a moment to start its users. From a whole second on, each run gives nearly the same log.
start = time.monotonic() + 3 - time.time() % 1


class Visitor(FastHttpUser):
    insecure = False

    def ssl_context_factory(self, cafile=None):
        return tls

    @task
    def visit(self):
        # All users share the visits, so a slow response delays no later visit.
        for number, (due, page) in visits:
            time.sleep(max(0, start + due - time.monotonic()))
            self.client.get(f"/{page}?visit={number}", name=page)
        raise StopUser()
