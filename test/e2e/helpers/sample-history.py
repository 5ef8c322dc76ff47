#!/usr/bin/env python3
"""sample-history.py DAYS PEAK SERVICE...: prints made-up usage in the format of docs/design/history.md.

It ends ten minutes ago. The first service has a memory peak of 900 MiB at PEAK, in seconds since 1970.
"""

import math
import random
import sys
import time


def entry(name: str, cpu: float, memory: float, peak: float, traffic: float, free: int = -1) -> str:
    ages = [300, 0, 60, 60]
    means = [300, cpu * 100, cpu * 160, 0, memory * 1024, peak * 1024]
    totals = [traffic, traffic / 3, traffic / 5, traffic / 2, free]
    return ",".join([name, *(str(int(number)) for number in ages + means + totals)])


def main() -> None:
    days, peak_at, services = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]
    noise = random.Random(1)
    end = (int(time.time()) - 600) // 300 * 300
    for at in range(end - days * 86400, end + 1, 300):
        load = 1.2 + math.sin(at / 86400 * 2 * math.pi) + noise.random() * 0.6
        extra = 880 if at - 60 == peak_at else 0
        used, free = 700 + 90 * load, 80 * 2**30 + (end - at) * 20_000
        entries = [entry("", 8 * load, used + extra / 5, used + 20 + extra, 4e7 * load, free)]
        for index, name in enumerate(services):
            memory = 12 + 7 * index + 3 * load
            burst = extra if index == 0 else 0
            entries.append(entry(name, load * (1 + index % 3) / 3, memory + burst / 5, memory + burst, 4e6 * load))
        print(time.strftime("%Y-%m-%dT%H:%M:%S.000000000Z", time.gmtime(at)), "stdout F", *entries, ".")


main()
