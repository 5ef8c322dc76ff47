import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import SwiftProtobuf
import WarrenAPI

struct ContextList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the contexts of this user.",
    discussion: example("warren context list", "warren context list -o json"),
    aliases: ["ls"])

  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws { try await watching.poll(render) }

  private func render() async throws -> String {
    let directory = try ContextDirectory()
    var rows: [ContextRow] = []
    for name in directory.names {
      let isCurrent = name == directory.current
      if let context = try? directory.sshContext(name) {
        rows.append(ContextRow(name, isCurrent: isCurrent, context))
        continue
      }
      do throws(WarrenError) {
        rows.append(ContextRow(name, isCurrent: isCurrent, try await directory.context(name)))
      } catch {
        rows.append(ContextRow(name, isCurrent: isCurrent, problem: error))
      }
    }
    return try format.render(rows.map(\.payload), rows: rows)
  }
}

struct ContextRow: ListDisplayable {
  static let header = ["NAME", "IN USE", "CLUSTER", "MANAGERS", "EXPIRES", "CERTIFICATE"]
  static let emptyText = "No contexts found"

  let identifier: String
  let cells: [String]
  let payload: Google_Protobuf_Struct

  init(_ name: String, isCurrent: Bool, _ context: AdminContext) {
    let expiry = context.expiresAt.wire.rfc3339
    identifier = name
    cells = [
      name, isCurrent ? "yes" : "no", context.cluster.rawValue, context.addresses.joined(separator: ","), expiry,
      context.serial,
    ]
    payload = [
      "name": .init(stringValue: name), "inUse": .init(boolValue: isCurrent),
      "cluster": .init(stringValue: context.cluster.rawValue),
      "managers": .init(listValue: .with { $0.values = context.addresses.map { .init(stringValue: $0) } }),
      "expiresAt": .init(stringValue: expiry), "certificate": .init(stringValue: context.serial),
    ]
  }

  init(_ name: String, isCurrent: Bool, _ context: SSHContext) {
    identifier = name
    cells = [name, isCurrent ? "yes" : "no", context.cluster ?? "-", context.ssh.joined(separator: ","), "-", "-"]
    payload = [
      "name": .init(stringValue: name), "inUse": .init(boolValue: isCurrent),
      "cluster": .init(stringValue: context.cluster ?? ""),
      "managers": .init(listValue: .with { $0.values = context.ssh.map { .init(stringValue: $0) } }),
    ]
  }

  init(_ name: String, isCurrent: Bool, problem: WarrenError) {
    identifier = name
    cells = [name, isCurrent ? "yes" : "no", "-", "-", problem.message, "-"]
    payload = [
      "name": .init(stringValue: name), "inUse": .init(boolValue: isCurrent),
      "problem": .init(stringValue: problem.message),
    ]
  }
}
