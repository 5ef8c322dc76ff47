package import ClientKit
import ClusterModel
import ProgramSupport

/// The options of a pass, which its timer and each of its deploys get again.
package struct FollowOptions: Sendable {
  var rehearses: Bool
  /// A shell command that runs its last argument, with more variables.
  var wrapper: String?
  /// The wrappers of single stacks, in place of `wrapper`. An empty one means none.
  package var stackWrappers: [String: String] = [:]
  /// A stack to deploy now, with its owner's consent to whatever it waits for.
  package var forcedStack: String?
  /// A stack to try again now, with all checks.
  package var retriedStack: String?
  let client: ClientSettings

  package init(rehearses: Bool, wrapper: String?, client: ClientSettings) {
    self.rehearses = rehearses
    self.wrapper = wrapper
    self.client = client
  }

  /// Adds the options that the checkout's timer was enabled with.
  func inheriting(from follower: Follower?) -> FollowOptions {
    guard let follower else { return self }
    var options = self
    options.rehearses = rehearses || follower.rehearses
    if wrapper == nil, !follower.wrapper.isEmpty { options.wrapper = follower.wrapper }
    options.stackWrappers.merge(follower.stackWrappers) { own, _ in own }
    return options
  }

  /// The command line of a pass with these options.
  func command(for checkout: String, program: String = "/proc/self/exe".realPath) -> [String] {
    let values = [
      ("--wrap", wrapper), ("--deploy", forcedStack), ("--retry", retriedStack),
      ("--socket", client.socket.map(Checkout.absolute)),
      ("--manager", client.manager),
      ("--context", client.context), ("--timeout", client.timeout.map { DurationText.format($0) }),
    ]
    return [program, "stack", "follow", checkout] + (rehearses ? ["--rehearse"] : [])
      + values.compactMap { name, value in value.map { "\(name)=\($0)" } }
      + stackWrappers.sorted(on: \.key).map { "--wrap-stack=\($0.key)=\($0.value)" }
  }

  func wrapper(of stack: String) -> String? { (stackWrappers[stack] ?? wrapper).flatMap { $0.isEmpty ? nil : $0 } }

  /// The paths that the wrapper's words could name, as `secrets.env` in `sops exec-env secrets.env`.
  func wrapperFiles(of stack: String, in directory: String) -> [String] {
    (wrapper(of: stack) ?? "").split { $0.isWhitespace || "='\"".contains($0) }.map {
      ($0.hasPrefix("/") ? String($0) : "\(directory)/\($0)").realPath
    }
  }
}
