import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct SecretList<Noun: SecretNoun>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    CommandConfiguration(
      commandName: "list", abstract: "List the \(Noun.kind.noun)s.",
      discussion: example("warren \(Noun.kind.noun) list"),
      aliases: ["ls"])
  }

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static var header: [String] { ["NAME", "VERSION", "SERVICES", "OFFLINE", "ID", "UPDATED"] }
    static var emptyText: String { "No \(Noun.kind.noun)s found" }

    let secret: Warren_V1_Secret
    var identifier: String { secret.id }

    var cells: [String] {
      [
        secret.name, "\(secret.version)", secret.services.joined(separator: ",").orDash,
        secret.noOffline ? "no" : "yes", secret.id, TimeText.age(of: secret.versionCreatedAt),
      ]
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [Noun.kind.eventKind, .service]) { client in
      try await format.render(client.allSecrets(Noun.kind, options.callOptions), as: Row.init)
    }
  }
}
