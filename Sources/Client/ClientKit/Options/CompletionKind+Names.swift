package import ArgumentParser
package import ClusterModel
import GRPCCore
import WarrenAPI

/// Shell completions that ask the daemon for names. If the daemon does not answer promptly, there are no suggestions.
extension CompletionKind {
  package static var serviceNames: CompletionKind {
    names { client, call in try await client.allServices(call).map(\.spec.name) }
  }
  package static var nodeNames: CompletionKind { names { client, call in try await client.allNodes(call).map(\.id) } }
  package static var alertNames: CompletionKind {
    names { client, call in try await client.allAlerts(call).map(\.name) }
  }
  package static var certificateNames: CompletionKind {
    names { client, call in try await client.allCertificates(call).map(\.name) }
  }
  package static var networkNames: CompletionKind {
    names { client, call in try await client.allNetworks(call).map(\.name) }
  }
  package static var volumeNames: CompletionKind {
    names { client, call in try await client.allVolumes(call).volumes.map(\.name) }
  }
  package static var taskNames: CompletionKind {
    names { client, call in try await client.allTasks(service: "", currentOnly: true, call).map(\.id) }
  }
  static var imageNames: CompletionKind {
    names { client, call in try await client.images(on: "", call).map(\.reference) }
  }

  package static func secretNames(_ kind: ClusterSecret.Kind) -> CompletionKind {
    names { client, call in try await client.allSecrets(kind, call).map(\.name) }
  }

  private static func names(_ fetch: @escaping @Sendable (WarrenClient, CallOptions) async throws -> [String])
    -> CompletionKind
  {
    .custom { arguments, _, prefix in
      guard let options = try? GlobalOptions.parse(CompletionConnection.arguments(arguments) + ["--timeout", "500ms"])
      else { return [] }
      let names = try? await SudoPassword.$mayAsk.withValue(false) {
        // An SSH login often takes longer than the call's timeout, so the login gets a separate timeout.
        try await options.settings.target().withClient(
          patience: .zero, loginTimeout: .seconds(5), checksVersions: false
        ) {
          try await fetch($0, options.callOptions)
        }
      }
      return (names ?? []).filter { $0.hasPrefix(prefix) }
    }
  }
}
