package import ArgumentParser
import Dispatch
import Glibc
import ProgramSupport
import Synchronization

/// The three standard streams, and what a terminal can do.
package enum Terminal {
  package enum Stream: Int32 {
    case input = 0
    case output = 1
    case error = 2

    package var isTerminal: Bool { isatty(rawValue) == 1 }

    /// Whether escape sequences are welcome; see https://no-color.org and terminfo(5).
    package var takesStyles: Bool {
      let environment = Environment.process
      return isTerminal && environment["NO_COLOR"] == nil && environment["TERM"] != "dumb"
    }
  }

  package static var isInteractive: Bool { Stream.input.isTerminal && Stream.output.isTerminal }

  /// The error that standard output was given up for; 0 before.
  private static let failure = Atomic<Int32>(0)

  /// Writes all of `text`. From the first of it that standard output does not take, what goes there is dropped: a
  /// change that was begun is not left half done because nobody reads about it any more.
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

  /// The same for what only shows something, however long it lasts: that is over when standard output takes no more.
  /// - Throws: `ExitCode`, then.
  package static func show(bytes: [UInt8], to stream: Stream = .output) throws(ExitCode) {
    write(bytes: bytes, to: stream)
    if failure.load(ordering: .relaxed) != 0 { throw ExitCode.success }
  }

  package static func show(_ text: String) throws(ExitCode) { try show(bytes: Array(text.utf8)) }

  /// What the process ends with when its work did with `code`. Output that was lost is told and is a failure, but not
  /// that its reader had enough.
  package static func exitCode(after code: Int32) -> Int32 {
    let reason = failure.load(ordering: .relaxed)
    if reason == 0 || reason == EPIPE { return code }
    note("error: cannot write to standard output; \(String(cString: strerror(reason))); not all was printed")
    return code == 0 ? ExitCodes.failed : code
  }

  package static func line(_ text: String, to stream: Stream = .output) { write(text + "\n", to: stream) }

  /// For people; what is read by programs goes to the standard output.
  package static func note(_ text: String) { line(text, to: .error) }

  /// Ends the process quietly as soon as nobody reads standard output any more. For commands that wait for news: by
  /// writing alone they would learn of it with the next.
  package static func endWithReader() {
    DispatchQueue(label: "stdout").async {
      // Asks for nothing: a reader's end is told in any case.
      var descriptor = pollfd(fd: Stream.output.rawValue, events: 0, revents: 0)
      while poll(&descriptor, 1, -1) < 0 { if errno != EINTR { return } }
      if descriptor.revents & Int16(POLLERR | POLLHUP) != 0 { exit(0) }
    }
  }

  /// Columns and rows of the terminal on `stream`; nil when it is none.
  package static func size(of stream: Stream) -> (columns: UInt16, rows: UInt16)? {
    var size = winsize()
    guard ioctl(stream.rawValue, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
    return (size.ws_col, size.ws_row)
  }
}

/// For text from files, nodes and containers: each prints single lines without control characters.
extension Terminal {
  package static func safeLine(_ text: String) { line(TextTable.singleLine(text)) }

  package static func safeNote(_ text: String) { note(TextTable.singleLine(text)) }

  package static func warn(_ text: String) { safeNote("warning: \(text)") }

  package static func warnings(_ texts: [String]) { texts.forEach(warn) }

  package static func notes(_ texts: [String]) {
    for text in texts { safeNote("note: \(text)") }
  }
}
