import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct SecretInspect<Noun: SecretNoun>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    let command = "warren \(Noun.kind.noun) inspect \(Noun.sample.name)"
    return CommandConfiguration(
      commandName: "inspect",
      abstract: Noun.kind == .config ? "Show a config." : "Show everything about a secret but its value.",
      discussion: Noun.kind == .config ? example(command, "\(command) --content") : example(command))
  }

  @Argument(help: "Name or id.", completion: .secretNames(Noun.kind)) var name: String
  @Flag(
    help: ArgumentHelp("Print its content and nothing else.", visibility: Noun.kind == .config ? .default : .private))
  var content = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if content, Noun.kind != .config {
      throw ValidationError("a secret's value is never shown; only its services can read it")
    }
  }

  func run() async throws {
    let answer = try await options.withClient { try await $0.secret(Noun.kind, name, options.callOptions) }
    if content { return Terminal.write(bytes: Array(answer.data)) }
    let secret = answer.secret
    let head = [
      ("Name", secret.name), ("ID", secret.id), ("Version", "\(secret.version)"),
      ("Size", Noun.kind == .config ? ByteCount.text(Int64(answer.data.count)) : ""),
      ("Services", secret.services.joined(separator: ", ")),
    ]
    try format.print(secret, id: secret.id, head: head)
  }
}
