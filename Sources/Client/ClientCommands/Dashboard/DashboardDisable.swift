import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct DashboardDisable: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disable", abstract: "Stop serving the dashboard, and end every browser's login.",
    discussion: example("warren dashboard disable"))

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let answer = try await options.call { try await $0.disableDashboard(.init(), options: $1) }
    let disabled = "✓ Dashboard disabled\n  Logins revoked: \(answer.revokedLogins)\n"
    try format.print(answer, id: "dashboard", text: answer.wasEnabled ? disabled : "✓ The dashboard is off already\n")
  }
}
