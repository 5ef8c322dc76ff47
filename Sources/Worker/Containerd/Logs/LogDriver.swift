import ClusterModel
import Foundation
import LogFiles

/// Tells containerd how to start the process that writes a container's output. `CLogDriver` implements that process.
package enum LogDriver {
  /// Where the driver sends lines if it is given journal fields.
  package static let journalSocketPath = "/run/systemd/journal/socket"
  /// The first argument of the driver's process.
  static let argument = "warren-log-driver"

  /// The `binary://` URI that tells containerd to send a task's output to this driver. All settings are packed into one
  /// query value, because the shim would pass several values in no fixed order.
  static func uri(program: String, directory: String, limits: LogLimits, forwarding: [String] = []) -> String {
    let value = (["\(limits.bytesPerFile),\(limits.files),\(directory)"] + forwarding).joined(separator: "\n")
    return "binary://\(program.percentEncoded(keeping: "/,"))?\(argument)=\(value.percentEncoded(keeping: "/,"))"
  }

  /// The settings in a `uri`; nil for any other kind of output, such as that of an attached run.
  static func settings(in uri: String) -> String? {
    uri.range(of: "?\(argument)=").flatMap { String(uri[$0.upperBound...]).removingPercentEncoding }
  }
}
