#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// `raft-script` steps a cluster of `RawNode`s through a script, one directive at a time.
///
/// A `Session` performs each `Directive` on a `Cluster`, in which no tick, write or delivery happens unless a directive
/// asks for it. `Transcript` runs readable scripts and prints what happened below each command. `JSONDoor` takes the
/// same directives as JSON lines and answers with every node's state, for comparison with etcd-io/raft. See
/// docs/testing/raft-script.md.
@main
struct RaftScript {
  static func main() {
    var arguments = CommandLine.arguments.dropFirst()
    switch arguments.first {
    case "--json" where arguments.count == 1: serveDoor()
    case "--help", "-h": print(usage)
    case "--update":
      arguments.removeFirst()
      for path in arguments { update(path) }
    case let option? where option.hasPrefix("-"): fail("unknown option \(option)\n\(usage)")
    case nil: print(Transcript.run(readAll(stdinPath)), terminator: "")
    default: for path in arguments { print(Transcript.run(readAll(path)), terminator: "") }
    }
  }

  private static let usage = """
    usage: raft-script [FILE …]           run scripts, or standard input, and print what happened
           raft-script --update FILE …    write what happened into the scripts
           raft-script --json             answer directives, one JSON object a line
    """

  /// Serves `--json`. Each answer is flushed at once, because the other end may wait for it.
  private static func serveDoor() {
    var door = JSONDoor()
    while let line = readLine() {
      if line.allSatisfy(\.isWhitespace) { continue }
      print(door.answer(line))
      fflush(nil)
    }
  }

  private static let stdinPath = "/dev/stdin"

  private static func update(_ path: String) {
    let transcript = Transcript.run(readAll(path))
    guard let file = fopen(path, "w") else { fail("cannot write \(path): \(String(cString: strerror(errno)))") }
    let written = fputs(transcript, file)
    guard fclose(file) == 0, written >= 0 else { fail("cannot write \(path)") }
  }

  private static func readAll(_ path: String) -> String {
    guard let file = fopen(path, "r") else { fail("cannot read \(path): \(String(cString: strerror(errno)))") }
    defer { fclose(file) }
    var text: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 65536)
    while case let count = fread(&buffer, 1, buffer.count, file), count > 0 { text += buffer[..<count] }
    return String(decoding: text, as: UTF8.self)
  }

  private static func fail(_ message: String) -> Never {
    fputs("raft-script: \(message)\n", errorStream)
    exit(1)
  }

  /// Reopens standard error, because strict concurrency rejects the mutable C global `stderr`.
  private static var errorStream: UnsafeMutablePointer<FILE> { fdopen(STDERR_FILENO, "w") }
}
