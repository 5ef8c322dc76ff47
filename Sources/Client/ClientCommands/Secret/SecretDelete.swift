import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct SecretDelete<Noun: SecretNoun>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    CommandConfiguration(
      commandName: "delete", abstract: "Delete \(Noun.kind.noun)s that no service uses, with all their versions.",
      discussion: example("warren \(Noun.kind.noun) delete \(Noun.sample.name)"), aliases: ["rm"])
  }

  @Argument(help: "Names or ids.", completion: .secretNames(Noun.kind)) var names: [String]
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      // A wrong name is reported before anything is deleted.
      var secrets: [Warren_V1_Secret] = []
      for name in names { secrets.append(try await client.secret(Noun.kind, name, options.callOptions).secret) }
      for secret in secrets {
        let answer = try await client.deleteSecret(Noun.kind, secret.id, options.callOptions)
        try format.print(answer, id: answer.id, text: "✓ \(Noun.title) deleted: \(secret.name)\n")
      }
    }
  }
}
