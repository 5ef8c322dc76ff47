import Glibc
import Testing

/// The entry point of a test program. Swift Testing finds the tests of the linked modules at run time.
@main
struct AllTests {
  static func main() async {
    // The runtime has already read it, so this reaches only the programs that the tests start.
    setenv("SWIFT_BACKTRACE", "enable=no", 1)
    await Testing.__swiftPMEntryPoint() as Never
  }
}
