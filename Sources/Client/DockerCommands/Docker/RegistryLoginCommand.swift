package import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import Manifests
import WarrenAPI
import WarrenProto

package struct RegistryLoginCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "login", abstract: "Store the login for a registry, or replace it.",
    discussion: example(
      "warren registry login registry.local:5000 --username deploy",
      "warren registry login registry.local:5000 --username deploy --password-stdin <token.txt",
      note: "It is kept like a secret, and only nodes that pull from this registry get it. The registry is not asked: "
        + "try the login with 'warren image pull'."))

  @OptionGroup var registry: RegistryArgument
  @Option(name: .shortAndLong, help: "User name.") var username: String
  @Flag(help: "Read the password or token from standard input instead of asking for it.") var passwordStdin = false
  @Flag(help: "Keep it off workers' disks. After a reboot, they pull with it once a manager is reachable.")
  var noOffline = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  package init() {}

  package func run() async throws {
    let (kind, host, password) = (ClusterSecret.Kind.registry.wire, registry.host, try password())
    let create = Warren_V1_CreateSecretRequest.with {
      ($0.kind, $0.name, $0.username, $0.data, $0.noOffline) = (kind, host, username, password, noOffline)
      $0.requestID = newRequestID()
    }
    let update = Warren_V1_UpdateSecretRequest.with {
      ($0.kind, $0.name, $0.username, $0.data, $0.noOffline) = (kind, host, username, password, noOffline)
    }
    let login = try await options.withClient { client in
      do {
        return try await client.call { try await $0.createSecret(create, options: options.callOptions) }.secret
      } catch let error as WarrenError where error.code == .alreadyExists {
        return try await client.call { try await $0.updateSecret(update, options: options.callOptions) }.secret
      }
    }
    try format.print(login, id: login.name, text: "✓ Login stored: \(login.name)\n")
  }

  private func password() throws -> Data {
    var password: Data
    if passwordStdin {
      let bytes = Array(try SecretInput.read("-", for: .registry))
      password = Data(try ApplyFiles.text(bytes, of: "the password").utf8)
    } else if Terminal.Stream.input.isTerminal {
      password = Data(try PasswordPrompt.ask("Password: "))
    } else {
      throw WarrenError(
        .invalidArgument, "there is no terminal to ask for the password on; give it with --password-stdin")
    }
    while password.last == UInt8(ascii: "\n") || password.last == UInt8(ascii: "\r") { password.removeLast() }
    guard !password.isEmpty, String(validating: password, as: UTF8.self) != nil else {
      throw WarrenError(.invalidArgument, "the password is empty or not UTF-8 text; nothing was stored; give another")
    }
    return password
  }
}
