import CLinux
import ClusterModel
import Glibc
import LogFiles

/// The process that writes a container's output to its log files, and to journald if it is given journal fields.
///
/// containerd's shim starts it, one per container, as `warren warren-log-driver <limits and folder>`, with the
/// container's stdout as descriptor 3, and its stderr as descriptor 4. The driver closes descriptor 5 to signal that it
/// is ready. The driver is the shim's child, so a restart or upgrade of Warren or containerd loses no output. The
/// driver ends once the shim has closed the pipes and all output is written.
/// https://github.com/containerd/containerd/blob/main/core/runtime/v2/README.md#logging
package enum LogDriver {
  /// The subcommand that starts the driver. `main` checks for it before any other setup, to keep the process small.
  package static let argument = "warren-log-driver"

  private static let readSize = 64 << 10
  /// The size of the output pipes. A container can write a burst of this size without waiting for the disk.
  private static let pipeSize: Int32 = 256 << 10
  /// F_SETPIPE_SZ, which the Glibc module leaves out.
  private static let setPipeSize: Int32 = 1031
  /// After this pause, an unterminated line, such as a prompt or a progress bar, is written as it is.
  private static let pauseMilliseconds: Int32 = 1000

  /// The URI that containerd gets as a task's stdout. All settings share one query key, because the shim passes
  /// multiple keys in no fixed order.
  static func uri(program: String, directory: String, limits: LogLimits, journalFields: [String] = []) -> String {
    let value = (["\(limits.bytesPerFile),\(limits.files),\(directory)"] + journalFields).joined(separator: "\n")
    return "binary://\(program.percentEncoded(keeping: "/,"))?\(argument)=\(value.percentEncoded(keeping: "/,"))"
  }

  /// Runs the driver when the arguments ask for it.
  ///
  /// - Parameter arguments: the command line, including the program's name.
  /// - Returns: the exit code, or nil when this process is not a log driver.
  package static func run(_ arguments: [String]) -> Int32? {
    guard arguments.count >= 2, arguments[1] == argument else { return nil }
    let parts = arguments.count == 3 ? arguments[2].fields(separator: "\n", maxSplits: 1) : []
    guard let first = parts.first, let (limits, directory) = parse(String(first)) else { return 2 }
    var journal = parts.count == 2 ? JournalSender(fields: String(parts[1])) : nil
    for number in [SIGTERM, SIGINT, SIGHUP, SIGPIPE] { signal(number, SIG_IGN) }
    chdir("/")
    var file = LogFile(directory: directory, limits: limits)
    // Open the pipes to all users: a container process that has dropped its privileges may reopen them as /dev/stdout.
    for pipe: Int32 in [3, 4] { fchmod(pipe, 0o666) }
    close(5)
    copy(to: &file, &journal)
    file.close()
    journal?.close()
    return 0
  }

  private static func parse(_ value: String) -> (LogLimits, String)? {
    let parts = value.fields(separator: ",", maxSplits: 2)
    guard parts.count == 3, let bytes = Int(parts[0]), let files = Int(parts[1]), bytes > 0, files > 0,
      parts[2].hasPrefix("/")
    else { return nil }
    var limits = LogLimits()
    limits.bytesPerFile = bytes
    limits.files = files
    return (limits, String(parts[2]))
  }

  private static func copy(to file: inout LogFile, _ journal: inout JournalSender?) {
    var sources = [pollfd(fd: 3, events: Int16(POLLIN), revents: 0), pollfd(fd: 4, events: Int16(POLLIN), revents: 0)]
    var framings = [LogFraming(stream: .stdout), LogFraming(stream: .stderr)]
    for source in sources { _ = fcntl(source.fd, setPipeSize, pipeSize) }
    var input = [UInt8](repeating: 0, count: readSize)
    var output: [UInt8] = []
    while sources.contains(where: { $0.fd >= 0 }) {
      let hasPartial = framings.contains { !$0.partial.isEmpty }
      var waits = sources + (journal.map { [$0.readiness] } ?? [])
      let ready = poll(&waits, nfds_t(waits.count), hasPartial || journal?.isIdle == false ? pauseMilliseconds : -1)
      if ready < 0, errno != EINTR { return }
      let time = OutputLog.time
      for index in sources.indices {
        if ready == 0 { framings[index].flush(isComplete: false, time: time, to: &output) }
        guard ready > 0, sources[index].fd >= 0, waits[index].revents != 0 else { continue }
        let count = read(sources[index].fd, &input, readSize)
        if count > 0 {
          framings[index].append(input[..<count], time: time, to: &output)
        } else if count == 0 || errno != EINTR {
          framings[index].flush(isComplete: true, time: time, to: &output)
          close(sources[index].fd)
          sources[index].fd = -1
        }
      }
      if !output.isEmpty {
        file.append(output)
        journal?.append(output)
        output.removeAll(keepingCapacity: output.capacity <= readSize * 2)
      }
      journal?.send()
    }
  }
}
