package import ArgumentParser

/// Collects lines, so that they need few writes. It keeps the order between standard output and standard error.
package struct LineBuffer {
  private var bytes: [UInt8] = []
  private var stream = Terminal.Stream.output

  package init() {}

  package mutating func append(_ line: [UInt8], to stream: Terminal.Stream) {
    if stream != self.stream { Terminal.write(bytes: exchange(&bytes, with: []), to: self.stream) }
    self.stream = stream
    bytes += line
  }

  /// Writes the remaining lines, as `Terminal.show` does.
  package consuming func show() throws(ExitCode) { try Terminal.show(bytes: bytes, to: stream) }
}
