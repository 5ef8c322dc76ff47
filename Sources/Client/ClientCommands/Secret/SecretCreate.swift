import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct SecretCreate<Noun: SecretNoun>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    let (noun, limit) = (Noun.kind.noun, ByteCount.text(Int64(Noun.kind.maximumBytes)))
    return CommandConfiguration(
      commandName: "create", abstract: "Store a new \(noun).",
      discussion: example(
        "warren \(noun) create \(Noun.sample.name) \(Noun.sample.file)",
        "printf %s \"$VALUE\" | warren \(noun) create \(Noun.sample.name) -",
        note: "The value is stored byte for byte, with a final line feed if it has one. It may have up to \(limit)."))
  }

  @Argument(help: "Name: letters, digits, dots, hyphens and underscores.") var name: String
  @Argument(help: "File with the value, or - for standard input.", completion: .file()) var file: String
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:)
  )
  var label: [ServiceLabel] = []
  @Flag(help: "Keep it off workers' disks. After a reboot, tasks that use it wait for a manager.") var noOffline = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try Noun.kind.validate(name: name)
    let request = try Warren_V1_CreateSecretRequest.with {
      ($0.kind, $0.name, $0.noOffline) = (Noun.kind.wire, name, noOffline)
      $0.data = try SecretInput.read(file, for: Noun.kind)
      $0.labels = label.byKey
      $0.requestID = newRequestID()
    }
    let secret = try await options.call { try await $0.createSecret(request, options: $1) }.secret
    try format.print(secret, id: secret.id, text: "✓ \(Noun.title) created: \(secret.name)\n  ID: \(secret.id)\n")
  }
}
