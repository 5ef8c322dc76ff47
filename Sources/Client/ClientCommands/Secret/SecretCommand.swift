import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

/// Lets the `secret` and `config` commands share their subcommands, which are generic over this protocol.
protocol SecretNoun: AsyncParsableCommand {
  static var kind: ClusterSecret.Kind { get }
  /// A sample name and file name, for the examples in the help text.
  static var sample: (name: String, file: String) { get }
}

extension SecretNoun {
  static var verbs: [any ParsableCommand.Type] {
    [
      SecretCreate<Self>.self, SecretUpdate<Self>.self, SecretList<Self>.self, SecretInspect<Self>.self,
      SecretDelete<Self>.self,
    ]
  }

  static var title: String { kind.noun.capitalizedFirst }
}

struct SecretCommand: SecretNoun {
  static let kind = ClusterSecret.Kind.secret
  static let sample = (name: "db-password", file: "password.txt")
  static let configuration = CommandConfiguration(
    commandName: "secret", abstract: "Keep passwords and keys for services; their values are never shown again.",
    discussion: example(
      "warren secret create db-password password.txt", "warren service create db --image postgres --secret db-password"),
    subcommands: verbs)
}

struct ConfigCommand: SecretNoun {
  static let kind = ClusterSecret.Kind.config
  static let sample = (name: "site", file: "site.conf")
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Keep configuration files for services.",
    discussion: example(
      "warren config create site site.conf",
      "warren service create web --image nginx --config site,target=/etc/nginx/conf.d/default.conf"),
    subcommands: verbs)
}
