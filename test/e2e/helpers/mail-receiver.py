#!/usr/bin/env python3
"""mail-receiver.py PORT FILE: an SMTP server without TLS. A message becomes `RECIPIENTS | SUBJECT | TEXT` in FILE."""

import email
import email.policy
import socketserver
import sys


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        recipients = []
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            verb = line[:4].upper()
            if verb == b"QUIT":
                self.wfile.write(b"221 bye\r\n")
                return
            if verb == b"RCPT":
                recipients.append(line.decode().partition("<")[2].partition(">")[0])
            if verb == b"DATA":
                self.wfile.write(b"354 go on\r\n")
                data = b"".join(iter(self.rfile.readline, b".\r\n"))
                message = email.message_from_bytes(data, policy=email.policy.strict)
                assert message["Date"].datetime
                with open(sys.argv[2], "a") as file:
                    print(",".join(recipients), message["Subject"], repr(message.get_content()), sep=" | ", file=file)
            self.wfile.write(b"250 ok\r\n")


socketserver.TCPServer(("", int(sys.argv[1])), Session).serve_forever()
