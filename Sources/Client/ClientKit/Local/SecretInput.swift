package import ClusterModel
import CommandKit
package import Foundation
import Manifests

/// Reads the value of a secret from a file or standard input. A value is never taken as a command-line argument,
/// because every user of the machine can see arguments.
package enum SecretInput {
  /// - Parameter path: `-` for standard input.
  package static func read(_ path: String, for kind: ClusterSecret.Kind) throws -> Data {
    let isInput = path == "-"
    if isInput, Terminal.Stream.input.isTerminal { Terminal.note("Type the value, and end it with Ctrl-D.") }
    let bytes: [UInt8]
    do { bytes = try InputFile.read(isInput ? nil : path, upTo: kind.maximumBytes + 1) } catch {
      // Keep the path out of the error, because the user may have passed the secret itself instead of a path.
      throw WarrenError(
        .invalidArgument,
        "the file for the \(kind.noun) cannot be read; \(error.reason); name a file, or - for standard input")
    }
    try kind.validate(size: bytes.count)
    // An empty value most likely comes from a failed command or an unset variable.
    if bytes.isEmpty, kind != .config {
      throw WarrenError(
        .invalidArgument, "\(isInput ? "standard input" : path) is empty; nothing was stored; give a value")
    }
    return Data(bytes)
  }
}
