import ArgumentParser
import ClientKit
import CommandKit
import WarrenProto

struct RegistryList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the registries that the cluster has a login for.",
    discussion: example("warren registry list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["REGISTRY", "USERNAME", "OFFLINE", "UPDATED"]
    static let emptyText = "No registry logins found"

    let login: Warren_V1_Secret
    var identifier: String { login.name }
    var cells: [String] {
      [login.name, login.username, login.noOffline ? "no" : "yes", TimeText.age(of: login.versionCreatedAt)]
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [.registry]) { client in
      try await format.render(client.allSecrets(.registry, options.callOptions), as: Row.init)
    }
  }
}
