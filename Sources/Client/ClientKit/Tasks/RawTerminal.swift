import Glibc

/// Keeps the user's terminal in raw mode for a remote terminal session, until `restore` is called.
struct RawTerminal {
  private let saved: termios

  /// Fails if standard input is not a terminal.
  init?() {
    var attributes = termios()
    guard tcgetattr(0, &attributes) == 0 else { return nil }
    saved = attributes
    cfmakeraw(&attributes)
    guard tcsetattr(0, TCSANOW, &attributes) == 0 else { return nil }
  }

  func restore() {
    var attributes = saved
    tcsetattr(0, TCSANOW, &attributes)
  }
}
