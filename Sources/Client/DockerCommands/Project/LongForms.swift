import ClusterModel
import CommandKit
import Foundation
import Manifests
import SwiftProtobuf

/// Rewrites the short forms of a Compose file as `docker compose config` does, for the scripts that read its output.
struct LongForms {
  private typealias Value = Google_Protobuf_Value

  private let project: Project
  private let declared: DocumentSet

  init(_ project: Project, _ declared: DocumentSet) {
    self.project = project
    self.declared = declared
  }

  func json(from merged: String) throws -> String {
    var file = try Google_Protobuf_Struct(jsonString: merged).fields
    var services = file["services"]?.structValue.fields ?? [:]
    for (key, service) in services {
      guard let own = declared.services.first(where: { $0.spec.name == project.serviceName(key) }) else { continue }
      services[key] = Value(fields: longForm(of: service.structValue.fields, own))
    }
    file["services"] = Value(fields: services)
    if services.values.contains(where: { $0.structValue["networks"]?.structValue["default"] != nil }) {
      let networks = file["networks"]?.structValue.fields ?? [:]
      file["networks"] = Value(fields: networks.merging(["default": nil]) { stated, _ in stated })
    }
    for section in ["networks", "volumes", "secrets", "configs"] {
      guard var entries = file[section]?.structValue.fields else { continue }
      for (key, entry) in entries {
        var fields = entry.structValue.fields
        fields["name"] = fields["name"] ?? Value(fields["external"]?.boolValue == true ? key : "\(project.name)_\(key)")
        fields["file"] = fields["file"].map { Value(absolute($0.stringValue)) }
        entries[key] = Value(fields: fields)
      }
      file[section] = Value(fields: entries)
    }
    return try Output.json(Value(fields: file))
  }

  private func longForm(of stated: [String: Value], _ own: DeclaredService) -> [String: Value] {
    var service = stated
    let container = own.spec.task.container
    let escaped = { (text: String) in text.replacing("$", with: "$$") }
    service["env_file"] = nil
    let variables = Dictionary(container.env.map(\.keyAndValue)) { $1 }
    service["environment"] = variables.isEmpty ? nil : Value(texts: variables.mapValues(escaped))
    for (key, words) in [("command", container.args), ("entrypoint", container.entrypoint ?? [])] {
      service[key] = stated[key] == nil ? Value(nilLiteral: ()) : Value(texts: words.map(escaped))
    }
    service["ports"] = stated["ports"].map { _ in Value(list: own.spec.task.ports.map(Self.port)) }
    service["volumes"] = stated["volumes"].map { Value(list: $0.listValue.values.map(volume)) }
    service["labels"] = stated["labels"].map { labels in
      guard case .listValue(let list) = labels.kind else { return labels }
      return Value(texts: Dictionary(list.values.map(\.stringValue.keyAndValue)) { $1 })
    }
    service["depends_on"] = stated["depends_on"].map {
      let defaults: [String: Value] = ["condition": "service_started", "required": true]
      return Value(fields: Self.mapping($0).mapValues { Value(fields: defaults.merging($0.structValue.fields) { $1 }) })
    }
    if stated["network_mode"] == nil {
      service["networks"] = Value(fields: stated["networks"].map(Self.mapping) ?? ["default": nil])
    }
    if let context = own.build?.context {
      var build = stated["build"]?.structValue.fields ?? [:]
      build["context"] = Value(context)
      if build["dockerfile_inline"] == nil { build["dockerfile"] = build["dockerfile"] ?? "Dockerfile" }
      service["build"] = Value(fields: build)
    }
    return service
  }

  private static func mapping(_ value: Value) -> [String: Value] {
    guard case .listValue(let list) = value.kind else { return value.structValue.fields }
    return Dictionary(list.values.map { ($0.stringValue, Value(nilLiteral: ())) }) { $1 }
  }

  private static func port(_ port: PublishedPort) -> Value {
    var fields = ["mode": "ingress", "target": Value(port.containerPort), "protocol": Value("\(port.transport)")]
    if !port.isAssigned { fields["published"] = Value("\(port.hostPort)") }
    if !port.hostIP.isEmpty { fields["host_ip"] = Value(port.hostIP) }
    return Value(fields: fields)
  }

  private func volume(_ stated: Value) -> Value {
    var fields = stated.structValue.fields
    if case .stringValue(let text) = stated.kind {
      let parts = text.split(separator: ":").map(String.init)
      let type = parts.count > 1 && parts[0].first.map("./~".contains) == true ? "bind" : "volume"
      fields = ["type": Value(type), "target": Value(parts.count > 1 ? parts[1] : text), type: Value(fields: [:])]
      if parts.count > 1 { fields["source"] = Value(parts[0]) }
      if parts.count > 2, parts[2].split(separator: ",").contains("ro") { fields["read_only"] = true }
    }
    if fields["type"]?.stringValue == "bind" {
      fields["source"] = fields["source"].map { Value(absolute($0.stringValue)) }
    }
    return Value(fields: fields)
  }

  private func absolute(_ path: String) -> String {
    if path.hasPrefix("~") { return (ProcessInfo.processInfo.environment["HOME"] ?? "") + path.dropFirst() }
    return URL(filePath: path.hasPrefix("/") ? path : "\(declared.sourceFiles.directory)/\(path)").standardized.path
  }
}
