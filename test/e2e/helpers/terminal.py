#!/usr/bin/env python3
"""terminal.py ANSWER COMMAND...: runs the command on a terminal, and types the answer at each prompt for a password."""

import os
import pty
import sys

pid, terminal = pty.fork()
if pid == 0:
    os.execvp(sys.argv[2], sys.argv[2:])
try:
    while output := os.read(terminal, 65536):
        sys.stdout.buffer.write(output)
        if b"Password for" in output:
            os.write(terminal, sys.argv[1].encode() + b"\n")
except OSError:
    pass  # Linux reports the end of a terminal as an error.
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
