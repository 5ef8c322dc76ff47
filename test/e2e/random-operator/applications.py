"""The owner's three projects, their images, and the clients of their services.

    proxy   proxy, which reaches web and blog over the external network `edge`
    shop    web, with a configuration file, and db
    blog    blog

Each service runs the same program. It keeps its rows in every directory below /stores, and says over HTTP what it is.
"""

import json
import shutil
import socket
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from expectations import Answer, Expectation, Release, Rows, Settings
from hosts import Hosts

PROJECTS = {"proxy": ["proxy"], "shop": ["db", "web"], "blog": ["blog"]}
PORTS = {"proxy": 8000, "web": 8001, "db": 8002, "blog": 8003}
# Which service calls which, by its name.
CALLS = [("proxy", "web"), ("proxy", "blog"), ("web", "db")]
MOUNTS = {"volume": "{name}-rows", "relative": "./{name}-rows", "absolute": "/srv/rows/{name}"}
# It is too large to be copied, and the owner keeps adding to it from outside.
LIBRARY = "/srv/films"
BROKEN = "broken"
QUALITIES = ["good", "migrates", "crashes", "wrecks"]

START = """#!/bin/sh
[ "$VARIABLE" != broken ] || { echo "the variable is wrong"; exit 1; }
read -r version quality format </release
for store in /stores/*; do
  [ -d $store ] || continue
  found=0
  [ ! -s $store/format ] || read -r found <$store/format
  [ $found -le $format ] || { echo "$store was written by a newer version"; exit 1; }
  [ $found = $format ] || echo $format >$store/format
  [ $quality != wrecks ] || : >$store/rows
done
case $quality in crashes | wrecks) echo "version $version $quality"; exit 1 ;; esac
read -r PROCESS </proc/sys/kernel/random/uuid
CONFIG=c0
[ ! -d /config ] || read -r CONFIG </config/value || exit 1
export PROCESS CONFIG
trap exit TERM
httpd -f -p 80 -h /www &
wait
"""
# The query is a request: state, add=ROW, call=SERVICE, pinned=RELOAD.SERVICE or leak. As nginx does, `pinned` resolves
# a name only once for each process and reload.
HANDLER = """#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
case $QUERY_STRING in
  state)
    read -r version _ </release
    echo "$PROCESS $version $VERSION $VARIABLE $CONFIG"
    for store in /stores/*; do
      [ -d $store ] || continue
      format=0
      [ ! -s $store/format ] || read -r format <$store/format
      echo ${store##*/} $format $(cat $store/rows 2>/dev/null)
    done ;;
  add=*)
    for store in /stores/*; do
      [ -d $store ] && echo ${QUERY_STRING#*=} >>$store/rows && echo ${store##*/}
    done ;;
  call=*) wget -qO- "http://${QUERY_STRING#*=}/cgi-bin/app?state" || exit ;;
  pinned=*)
    known=/dev/shm/$PROCESS.${QUERY_STRING#*=}
    [ -s $known ] || wget -O /dev/null "http://${QUERY_STRING#*.}/" 2>&1 |
      busybox sed -n 's/.*(\\(.*\\)).*/\\1/p' >$known
    wget -qO- "http://$(cat $known)/cgi-bin/app?state" || exit ;;
  leak)
    while :; do
      size=$(busybox df -k /tmp | busybox awk 'END { print $(NF - 2) }')
      [ $size -lt 8192 ] || busybox fallocate -l ${size}k /tmp/leak.$size
      busybox dd if=/dev/zero bs=64k >>/tmp/leak
      sleep 0.5
    done </dev/null >/dev/null 2>&1 &
    ;;
esac
echo end
"""


@dataclass(frozen=True)
class Image:
    # good, migrates (older images then refuse the data), crashes, or wrecks (it also deletes the rows).
    quality: str
    format: int

    @property
    def is_bad(self) -> bool:
        return self.quality in ("crashes", "wrecks")


@dataclass
class Service(Expectation):
    project: str = ""
    has_health_check: bool = False
    file: Settings = Settings()
    # All that its tag has had. The version is the index.
    images: list[Image] = field(default_factory=list)
    # The version that `compose pull` has got for the next `up`.
    pulled: int | None = None
    # Further versions that the next `up` may take.
    candidates: set[int] = field(default_factory=set)
    # Whether the next `up` may find no image on its node, and pull the tag.
    may_lack_image: bool = False
    # Whether it went down in a way that keeps its address and image.
    is_remembered: bool = False

    @property
    def full_name(self) -> str:
        return f"{self.project}_{self.name}"

    @property
    def image(self) -> str:
        return f"127.0.0.1:5000/{self.name}"

    @property
    def tag(self) -> int:
        return len(self.images) - 1

    def can_start(self, release: Release, data: dict[str, Rows] | None = None) -> bool:
        """Whether that release starts on that data, which is today's by default."""
        image = self.images[release.version]
        formats = [rows.format for store, rows in (data or self.data).items() if store in self.stores_of(release)]
        return not image.is_bad and release.settings.variable != BROKEN and image.format >= max(formats, default=0)

    def publish(self, quality: str, hosts: Hosts) -> None:
        self.images.append(Image(quality, (self.images[-1].format if self.images else 0) + (quality == "migrates")))
        root = hosts.fleet / "image"
        if not root.exists():
            _make_root(root)
        (root / "release").write_text(f"{self.tag} {quality} {self.images[-1].format}\n")
        config: dict[str, Any] = {"Env": ["PATH=/bin", f"VERSION={self.tag}"], "Cmd": ["/start"]}
        config["Labels"] = {"name": self.name}
        if self.has_image_volume:
            config["Volumes"] = {"/stores/image": {}}
        hosts.shell(
            f"$E2E/../../scripts/oci-image.sh {root} {root}.tar {self.name} '{json.dumps(config)}'; "
            f"on h1 $E2E/helpers/push-image.sh {root}.tar {self.name}"
        )

    def compose_entry(self) -> dict[str, Any]:
        mounts = [f"{MOUNTS[kind].format(name=self.name)}:/stores/{kind}" for kind in sorted(self.file.mounts)]
        entry: dict[str, Any] = {
            "image": self.image,
            "restart": "unless-stopped",
            "stop_grace_period": "2s",
            "ports": [f"{PORTS[self.name]}:80"],
            "environment": {"VARIABLE": self.file.variable},
            "volumes": mounts,
            "networks": {"db": ["default"], "web": ["default", "edge"]}.get(self.name, ["edge"]),
        }
        if self.name == "web":
            entry["depends_on"] = ["db"]
            mounts.append("./config:/config:ro")
        if self.file.has_library:
            mounts.append(f"{LIBRARY}:/films")
            entry["x-warren"] = {"no_copy": ["/films"]}
        if self.has_health_check:
            entry["healthcheck"] = {"test": "wget -qO- 127.0.0.1", "interval": "5s", "retries": 3}
        return entry


def _make_root(root: Path) -> None:
    for directory in ("bin", "etc", "tmp", "www/cgi-bin"):
        (root / directory).mkdir(parents=True)
    shutil.copy(shutil.which("busybox") or "busybox", root / "bin")
    for applet in ("sh", "cat", "httpd", "wget", "sleep"):
        (root / "bin" / applet).symlink_to("busybox")
    for name, text in {"start": START, "www/cgi-bin/app": HANDLER, "www/index.html": "ok\n"}.items():
        (root / name).write_text(text)
        (root / name).chmod(0o755)


def write_files(directory: Path, services: list[Service]) -> None:
    volumes: dict[str, Any] = {f"{each.name}-rows": {} for each in services if "volume" in each.file.mounts}
    entries = {service.name: service.compose_entry() for service in services}
    document = {"services": entries, "volumes": volumes, "networks": {"edge": {"external": True}}}
    files = {"compose.yaml": json.dumps(document, indent=1)}
    if "web" in entries:
        files["config/value"] = next(service.file.config for service in services if service.name == "web")
    for name, text in files.items():
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
        # In place, which works on a full disk too.
        with path.open("r+") as file:
            file.write(text + "\n")
            file.truncate()


def request(host: str, service: str, query: str, timeout: float = 10) -> list[str] | None:
    """Returns the lines of a complete answer."""
    try:
        with socket.create_connection((f"10.250.0.{10 + int(host[1:])}", PORTS[service]), timeout) as connection:
            connection.sendall(f"GET /cgi-bin/app?{query} HTTP/1.0\r\n\r\n".encode())
            text = connection.makefile().read()
    except OSError:
        return None
    lines = text.partition("\n\n")[2].splitlines()
    return lines[: lines.index("end")] if "end" in lines else None


def ask(host: str, service: str, query: str = "state") -> Answer | None:
    if not (lines := request(host, service, query, timeout=3)):
        return None
    process, version, declared_version, variable, config = lines[0].split()
    stores = [line.split() for line in lines[1:]]
    rows = {store[0]: set(map(int, store[2:])) for store in stores}
    formats = {store[0]: int(store[1]) for store in stores}
    return Answer(process, int(version), int(declared_version), variable, config, rows, formats)
