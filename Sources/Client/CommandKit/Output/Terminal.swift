package import ArgumentParser
import Dispatch
import Glibc
import ProgramSupport
import Synchronization

/// Access to the three standard streams, and to the terminal's capabilities.
package enum Terminal {
  package enum Stream: Int32 {
    case input = 0
    case output = 1
    case error = 2

    package var isTerminal: Bool { isatty(rawValue) == 1 }

    /// Whether the stream accepts escape sequences; see https://no-color.org and terminfo(5).
    package var takesStyles: Bool {
      let environment = Environment.process
      return isTerminal && environment["NO_COLOR"] == nil && environment["TERM"] != "dumb"
    }
  }

  package static var isInteractive: Bool { Stream.input.isTerminal && Stream.output.isTerminal }

  /// The errno of the first failed write to standard output, or 0.
  private static let failure = Atomic<Int32>(0)

  /// Writes all of `text`. If standard output fails, as with a closed pipe, further output to it is silently dropped.
  /// That way a command still completes a change that it has begun.
  package static func write(_ text: String, to stream: Stream = .output) { write(bytes: Array(text.utf8), to: stream) }

  package static func write(bytes: [UInt8], to stream: Stream = .output) {
    if stream == .output, failure.load(ordering: .relaxed) != 0 { return }
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(stream.rawValue, $0.baseAddress, $0.count) }
      if count > 0 {
        rest = rest.dropFirst(count)
      } else if errno == EAGAIN {
        var descriptor = pollfd(fd: stream.rawValue, events: Int16(POLLOUT), revents: 0)
        _ = poll(&descriptor, 1, -1)
      } else if errno != EINTR {
        if stream == .output { failure.store(errno, ordering: .relaxed) }
        return
      }
    }
  }

  /// Writes `bytes`, and ends the command if standard output has failed. Use it in commands that only display data.
  /// - Throws: `ExitCode.success` once a write to standard output has failed.
  package static func show(bytes: [UInt8], to stream: Stream = .output) throws(ExitCode) {
    write(bytes: bytes, to: stream)
    if failure.load(ordering: .relaxed) != 0 { throw ExitCode.success }
  }

  package static func show(_ text: String) throws(ExitCode) { try show(bytes: Array(text.utf8)) }

  /// Returns the exit status to use for a command that ended with `code`. If writing to standard output failed for any
  /// reason other than a closed pipe, prints that error and returns a failure status.
  package static func exitCode(after code: Int32) -> Int32 {
    let reason = failure.load(ordering: .relaxed)
    if reason == 0 || reason == EPIPE { return code }
    note("error: cannot write to standard output; \(String(cString: strerror(reason))); not all was printed")
    return code == 0 ? ExitCodes.failed : code
  }

  package static func line(_ text: String, to stream: Stream = .output) { write(text + "\n", to: stream) }

  /// Prints a message for the user on standard error, which keeps standard output free for machine-readable data.
  package static func note(_ text: String) { line(text, to: .error) }

  /// Exits the process as soon as the pipe on standard output is closed, as by `| head`. Without this, a command that
  /// waits for events would keep running until its next write.
  package static func endWithReader() {
    DispatchQueue(label: "stdout").async {
      // The event mask is empty, because poll always reports POLLERR and POLLHUP.
      var descriptor = pollfd(fd: Stream.output.rawValue, events: 0, revents: 0)
      while poll(&descriptor, 1, -1) < 0 { if errno != EINTR { return } }
      if descriptor.revents & Int16(POLLERR | POLLHUP) != 0 { exit(0) }
    }
  }

  /// The columns and rows of the terminal on `stream`, or nil if the stream is not a terminal.
  package static func size(of stream: Stream) -> (columns: UInt16, rows: UInt16)? {
    var size = winsize()
    guard ioctl(stream.rawValue, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
    return (size.ws_col, size.ws_row)
  }
}

/// Printers for untrusted text from files, nodes and containers. They print single lines without control characters.
extension Terminal {
  package static func safeLine(_ text: String) { line(TextTable.singleLine(text)) }

  package static func safeNote(_ text: String) { note(TextTable.singleLine(text)) }

  package static func warn(_ text: String) { safeNote("warning: \(text)") }

  package static func warnings(_ texts: [String]) { texts.forEach(warn) }

  package static func notes(_ texts: [String]) {
    for text in texts { safeNote("note: \(text)") }
  }
}
