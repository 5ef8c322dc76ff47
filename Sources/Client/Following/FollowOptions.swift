package import ClientKit
import ClusterModel
import ProgramSupport

/// The options of a pass, which its timer and each of its deploys get again.
package struct FollowOptions: Sendable {
  let rehearses: Bool
  /// A shell command that runs its last argument, with more variables.
  let wrapper: String?
  let client: ClientSettings

  package init(rehearses: Bool, wrapper: String?, client: ClientSettings) {
    self.rehearses = rehearses
    self.wrapper = wrapper
    self.client = client
  }

  /// The command line of a pass with these options.
  func command(for checkout: String, program: String = "/proc/self/exe".realPath) -> [String] {
    let values = [
      ("--wrap", wrapper), ("--socket", client.socket.map(Checkout.absolute)), ("--manager", client.manager),
      ("--context", client.context), ("--timeout", client.timeout.map { DurationText.format($0) }),
    ]
    return [program, "stack", "follow", checkout] + (rehearses ? ["--rehearse"] : [])
      + values.compactMap { name, value in value.map { "\(name)=\($0)" } }
  }

  /// The paths that the wrapper's words could name, as `secrets.env` in `sops exec-env secrets.env`.
  func wrapperFiles(in directory: String) -> [String] {
    (wrapper ?? "").split { $0.isWhitespace || "='\"".contains($0) }.map {
      ($0.hasPrefix("/") ? String($0) : "\(directory)/\($0)").realPath
    }
  }
}
