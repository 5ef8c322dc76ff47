import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ClusterRotateCA: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rotate-ca", abstract: "Replace the cluster's certificate authority.",
    discussion: example(
      "warren cluster rotate-ca", "warren cluster rotate-ca --detach",
      note:
        "Both authorities are trusted until every node has a new certificate. Then older contexts and tokens become invalid. Run it "
        + "again to wait for a rotation that is under way."
    ))

  @Flag(help: "Return at once; the rotation continues.") var detach = false
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    // The check of the versions would fail for a context of the old CA, which may only watch the rotation.
    try await options.settings.acceptingOldManagers.withClient { client in
      var state = try await ask(client, begin: false)
      if !state.underWay {
        state = try await ask(client, begin: true)
        Terminal.line("✓ New authority: \(state.pin)")
      }
      if detach { return }
      let deadline = ContinuousClock.now + options.settings.convergenceTimeout
      var shown: [String] = []
      while state.underWay {
        if state.waitingFor != shown, !state.waitingFor.isEmpty {
          Terminal.line("  Waiting for \(state.waitingFor.joined(separator: ", "))")
          shown = state.waitingFor
        }
        guard ContinuousClock.now < deadline else {
          throw WarrenError(
            .deadlineExceeded,
            "nodes have no certificate of the new authority yet: \(state.waitingFor.joined(separator: ", ")); start them, or remove them; rotation continues"
          )
        }
        // Poll, because there is no event for a node's certificate renewal.
        try await Task.sleep(for: .seconds(1))
        do { state = try await ask(client, begin: false) } catch let error as WarrenError
          where error.code == .unauthenticated
        {
          // This client's certificate is from the old CA. If it is refused, the rotation has finished.
          Terminal.line(
            "✓ The old authority is no longer trusted, nor is the context used for this; export another on a manager")
          return
        }
      }
      Terminal.line("✓ Every node has a certificate of the new authority; the old one is invalid")
    }
  }

  private func ask(_ client: WarrenClient, begin: Bool) async throws -> Warren_V1_RotateAuthorityResponse {
    try await client.call { try await $0.rotateAuthority(.with { $0.begin = begin }, options: options.callOptions) }
  }
}
