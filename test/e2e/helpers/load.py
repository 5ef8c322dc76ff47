#!/usr/bin/env python3
"""load.py URL RATE STOP-FILE: requests URL RATE times a second until STOP-FILE exists.

Each request has its own lookup and connection, and is not retried. Exits with 1 if any failed.
"""

import http.client
import pathlib
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor


def request(url: urllib.parse.SplitResult) -> str | None:
    """Returns why it failed."""
    connection = http.client.HTTPConnection(url.netloc, timeout=10)
    try:
        connection.request("GET", url.path or "/")
        response = connection.getresponse()
        response.read()
    except (OSError, http.client.HTTPException) as error:
        return f"{time.strftime('%T')} {error!r}"
    finally:
        connection.close()
    return None if response.status == 200 else f"status {response.status}"


def main() -> int:
    url, rate, stop = urllib.parse.urlsplit(sys.argv[1]), int(sys.argv[2]), pathlib.Path(sys.argv[3])
    print("started", flush=True)
    start, results = time.monotonic(), []
    with ThreadPoolExecutor(64) as pool:
        while not stop.exists():
            results.append(pool.submit(request, url))
            time.sleep(max(0, start + len(results) / rate - time.monotonic()))
    failures = [failure for result in results if (failure := result.result())]
    print(*failures[:10], f"{len(failures)} of {len(results)} requests failed", sep="\n")
    return 1 if failures or not results else 0


if __name__ == "__main__":
    sys.exit(main())
