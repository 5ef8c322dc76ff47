import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct StackInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show what a stack owns, and what it only borrows.",
    discussion: example("warren stack inspect shop", note: "'warren stack delete' never deletes what is borrowed."))

  @Argument(help: "Name of the stack.") var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let stack = try await options.withClient { try await $0.stack(name, options.callOptions) }.stack
    func section(_ title: String, _ objects: [Warren_V1_ObjectName]) -> String {
      let lines = objects.map { "  " + TextTable.singleLine("\($0.kind) \($0.name)") + "\n" }
      return lines.isEmpty ? "" : "\(title):\n" + lines.joined()
    }
    var text = "Name: \(TextTable.singleLine(stack.name))\n"
    if let deploy = stack.deploys.last { text += "Deploy: \(deploy)\n" }
    if stack.deleting { text += "State: being deleted\n" }
    if stack.hasSource {
      let source = stack.source
      text += "Source: \(TextTable.singleLine(source.directory)) on node \(source.nodeID)\n"
      text += "Last examined commit: \(source.hasFailure ? source.failure.commit : source.commit.orDash)\n"
      if source.hasFailure { text += "Not deployed: \(TextTable.singleLine(source.failure.reason))\n" }
    }
    text += section("Members", stack.members) + section("Borrowed", stack.borrowed)
    let places = stack.dataPlaces.sorted(on: \.key).map { "  " + TextTable.singleLine("\($0): \($1)") + "\n" }
    if !places.isEmpty { text += "Data:\n" + places.joined() }
    try format.print(stack, id: stack.name, text: text)
  }
}
