"""The application's clients, and the observer to which its containers report. Neither asks Warren."""

import http.client
import itertools
import threading
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from compose import port_of
from judge import Answer, Evidence, Sample, with_failovers
from script import Service

PAUSE_SECONDS = 0.7
TIMEOUT_SECONDS = 2.0


def now() -> float:
    """The clock of /proc/uptime, which the containers read."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def address_of(host: str) -> str:
    return f"10.250.0.{10 + int(host[1:])}"


def request(host: str, port: int, row: str = "") -> Answer | None:
    connection = http.client.HTTPConnection(address_of(host), port, timeout=TIMEOUT_SECONDS)
    try:
        connection.request("GET", f"/cgi-bin/view?{row}")
        return Answer.parse(connection.getresponse().read().decode())
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def answer_of(service: Service, answer: Answer | None) -> Answer | None:
    """Another service may have the host port."""
    return answer if answer and answer.service == service.name else None


def ask(host: str, port: int, service: Service) -> Answer | None:
    return answer_of(service, request(host, port))


class Observer:
    """Learns from each report's source address where a container runs, and tells runs when to end."""

    def __init__(self, hosts: list[str]) -> None:
        self.hosts: dict[str, str] = {}
        self.reports: dict[str, list[Sample]] = defaultdict(list)
        # The jobs whose runs may not end.
        self.held: set[str] = set()
        names = {address_of(host): host for host in hosts}
        observer = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                answer = Answer.parse(self.rfile.read(int(self.headers["Content-Length"])).decode())
                if answer:
                    host = observer.hosts[answer.container] = names[self.client_address[0]]
                    observer.reports[answer.service].append(Sample(now(), host, answer))
                    self.send_response(200)
                    self.end_headers()
                    self.wfile.write(b"hold" if answer.service in observer.held else b"go")

            def log_message(self, format: str, *arguments: object) -> None:
                pass

        server = ThreadingHTTPServer(("10.250.0.1", 7000), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def has_report(self, name: str, since: float) -> bool:
        return any(report.time >= since for report in self.reports[name])


class Clients:
    """One client for each port and host. They write rows to the services with data until `writes` is cleared.

    Replicas behind one host port answer in turn, so two clients of that port could each keep meeting the same one.
    """

    def __init__(self, services: list[Service], hosts: list[str], observer: Observer) -> None:
        self.services, self.hosts, self.observer = services, hosts, observer
        self.writes = True
        self.is_paused = False
        self._samples: dict[str, list[Sample]] = {service.name: [] for service in services}
        self._rows = itertools.count(int(now()) % 100_000 * 1000)
        self._ended = threading.Event()

    @contextmanager
    def asking(self) -> Iterator[None]:
        ports = {port_of(service, self.services) for service in self.services if not service.job}
        for port, host in itertools.product(ports, self.hosts):
            threading.Thread(target=self._keep_asking, args=(port, host), daemon=True).start()
        try:
            yield
        finally:
            self._ended.set()

    def evidence(self, lost_host: str, cut: float, is_site_cut: bool = False) -> list[Evidence]:
        end = now()
        sources = [self.observer.reports if service.job else self._samples for service in self.services]
        evidence = [
            Evidence(service, lost_host, cut, end, list(source[service.name]), dict(self.observer.hosts), is_site_cut)
            for service, source in zip(self.services, sources, strict=True)
        ]
        return with_failovers(evidence)

    def _keep_asking(self, port: int, host: str) -> None:
        services = [s for s in self.services if not s.job and port_of(s, self.services) == port]
        has_data = any(service.data != "none" for service in services)
        while not self._ended.is_set():
            if not self.is_paused:
                answer = request(host, port, str(next(self._rows)) if self.writes and has_data else "")
                for service in services:
                    self._samples[service.name].append(Sample(now(), host, answer_of(service, answer)))
            self._ended.wait(PAUSE_SECONDS)
