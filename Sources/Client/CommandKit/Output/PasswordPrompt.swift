package import ClusterModel
import Glibc

/// Asks for a password on the controlling terminal, even if standard input is a pipe. getpass(3) is not used, because
/// it ignores Ctrl-C.
package enum PasswordPrompt {
  private static let interrupt: UInt8 = 3

  package static var hasTerminal: Bool {
    let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
    return terminal >= 0 && close(terminal) == 0
  }

  /// - Throws: `cancelled` for Ctrl-C and Ctrl-D.
  package static func ask(_ prompt: String) throws(WarrenError) -> [UInt8] {
    let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
    defer { if terminal >= 0 { close(terminal) } }
    var saved = termios()
    guard tcgetattr(terminal, &saved) == 0 else {
      throw WarrenError(.failedPrecondition, "there is no terminal to ask for the password on; run this on one")
    }
    // Make Ctrl-C end the input line instead of killing the process, so that this function can restore the echo.
    var silent = saved
    silent.c_lflag &= ~tcflag_t(ECHO | ISIG)
    withUnsafeMutableBytes(of: &silent.c_cc) { $0[Int(VEOL)] = interrupt }
    tcsetattr(terminal, TCSAFLUSH, &silent)
    defer { tcsetattr(terminal, TCSAFLUSH, &saved) }
    _ = write(terminal, prompt, prompt.utf8.count)
    // A terminal's line has at most 4096 bytes; see termios(3).
    var line = [UInt8](repeating: 0, count: 4096)
    var count: Int
    repeat { count = read(terminal, &line, line.count) } while count < 0 && errno == EINTR
    _ = write(terminal, "\n", 1)
    guard count > 0, line[count - 1] == UInt8(ascii: "\n") else {
      throw WarrenError(.cancelled, "no password was given")
    }
    return Array(line[..<(count - 1)])
  }
}
