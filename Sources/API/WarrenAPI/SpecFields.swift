package import ClusterModel
import Foundation
import SwiftProtobuf

/// Describes service specs key by key, using Compose's key names. Values that look like credentials are masked.
package enum SpecFields {
  package struct Difference: CustomStringConvertible {
    package let key: String
    let old: String?
    let new: String?

    /// The difference as one line: `image: nginx:1 → nginx:2`, `+ environment.DEBUG: 1` or `- user: root`.
    package var description: String { text(showingValues: false) }

    /// - Parameter showingValues: whether nothing is masked.
    package func text(showingValues: Bool) -> String {
      let shown = [old, new].compactMap { $0.map { showingValues ? $0 : Credentials.masking($0, named: key) } }
      let values = shown.count == 2 && shown[0] == shown[1] ? "changed" : shown.joined(separator: " → ")
      return SafeText.singleLine("\(old == nil ? "+ " : new == nil ? "- " : "")\(key): \(values)")
    }
  }

  /// Maps API field names to Compose keys, where the two differ by more than underscores. The first match wins. An
  /// entry also applies to the fields nested below the named field.
  private static let composeKeys: KeyValuePairs = [
    "args": "command", "working_directory": "working_dir", "stop_grace": "stop_grace_period", "groups": "group_add",
    "dns_options": "dns_opt", "security_options": "security_opt", "network": "network_mode",
    "network_of": "network_mode.service", "exposed_ports": "expose", "memory_swap_bytes": "memswap_limit",
    "oom_score_adjust": "oom_score_adj", "log_driver": "logging.driver", "log_max_bytes": "logging.options.max-size",
    "log_max_files": "logging.options.max-file", "log_tag": "logging.options.tag",
    "log_address": "logging.options.gelf-address", "log_labels": "logging.options.labels", "readiness": "healthcheck",
    "image_check_timings": "healthcheck", "placement": "deploy.placement", "update": "deploy.update_config",
    "rollback": "deploy.rollback_config", "replicated": "deploy", "starts_after": "depends_on",
    "starts_after_start": "depends_on.service_started", "restarts_with": "depends_on.restart",
    "starts_after_completion": "depends_on.service_completed_successfully", "backups": "x-warren.backup",
    "standbys": "x-warren.standby", "image_updates": "x-warren.update", "schedule": "x-warren.schedule",
    "https": "x-warren.https", "http": "x-warren.http", "mounts": "volumes", "restart": "deploy.restart_policy",
    "ignore_image_health": "healthcheck.disable", "default_standby": "x-warren.standby",
    "no_standby": "x-warren.standby.declined", "disposable": "x-warren.disposable",
    "starts_after_optional": "depends_on.optional",
  ]

  // Stored so that it is compiled once. It holds no closure, so sharing it is safe.
  private nonisolated(unsafe) static let enumValue = /^[A-Z]+(_[A-Z]+){2,}$/

  package static func differences(_ old: ServiceSpec, _ new: ServiceSpec) throws -> [Difference] {
    let before = try fields(old)
    let after = try fields(new)
    let all = Set(before.keys).union(after.keys).sorted().map { Difference(key: $0, old: before[$0], new: after[$0]) }
    // When a whole mount or file is added or removed, report one line, not one for each field such as mode or owner.
    let whole = Set(all.filter { $0.old == nil || $0.new == nil }.map(\.key))
    return all.filter { $0.old != $0.new && !whole.contains(owner(of: $0.key) ?? "") }
  }

  /// Returns a line such as `image: nginx:1` for each setting that differs from its default.
  package static func declared(_ spec: ServiceSpec, showingValues: Bool = false) throws -> [String] {
    let usual = ServiceSpec(name: spec.name, task: TaskSpec(container: ContainerSpec(image: "")))
    return try differences(usual, spec).compactMap { difference in
      difference.new.map { value in
        let shown = showingValues ? value : Credentials.masking(value, named: difference.key)
        return SafeText.singleLine("\(difference.key): \(shown)")
      }
    }
  }

  /// The list item to which a key belongs, such as `volumes[/data]` for `volumes[/data].read_only`.
  private static func owner(of key: String) -> String? {
    key.lastIndex(of: "]").flatMap { key.hasSuffix("]") ? nil : String(key[...$0]) }
  }

  private static func fields(_ spec: ServiceSpec) throws -> [String: String] {
    var rest = spec
    var found = takeKeyedFields(from: &rest)
    var options = JSONEncodingOptions()
    options.preserveProtoFieldNames = true
    var tree = try JSONSerialization.jsonObject(with: rest.wire.jsonUTF8Data(options: options)) as? [String: Any] ?? [:]
    // Move the fields of these nested objects to the top level, because a Compose file has no such nesting.
    for level in ["task", "container", "options"] {
      tree.merge(tree.removeValue(forKey: level) as? [String: Any] ?? [:]) { $1 }
    }
    tree["entrypoint_set"] = nil
    if rest.task.container.entrypoint == [] { found["entrypoint"] = "[]" }
    for (name, value) in tree { add(value, as: composeKeys.first { $0.key == name }?.value ?? name, to: &found) }
    return found
  }

  private static func add(_ value: Any, as key: String, to found: inout [String: String]) {
    switch value {
    case let object as [String: Any]:
      for (name, value) in object { add(value, as: "\(key).\(name)", to: &found) }
    case let list as [[String: Any]]:
      for (index, var item) in list.enumerated() {
        // Key a list item by its target or name. If indexes were used, an insertion would show all later items as
        // changed.
        let names = ["target", "name", "source"].compactMap { item.removeValue(forKey: $0) as? String }
        let itemKey = "\(key)[\(names.first ?? "\(index)")]"
        if !names.isEmpty { found[itemKey] = summary(of: &item, named: names) }
        item["secret_id"] = nil
        if let mode = item["mode"] as? Int { item["mode"] = "0" + String(mode, radix: 8) }
        add(item, as: itemKey, to: &found)
      }
    case let list as [Any]:
      let items = list.map { "\($0)" }.map { $0.isEmpty || $0.contains(" ") ? "'\($0)'" : $0 }
      found[key == "healthcheck.exec.command" ? "healthcheck.test" : key] = items.joined(separator: " ")
    case let number as NSNumber where String(cString: number.objCType) == "c": found[key] = "\(number.boolValue)"
    case let text as String where text.contains(enumValue) && !key.hasSuffix("command"):
      // Drop protobuf's enum prefix: `UPDATE_ORDER_STOP_FIRST` becomes `stop-first`. The prefix usually ends with the
      // last word of the key, here `order`.
      let words = text.lowercased().split(separator: "_")
      let end = words.dropLast().firstIndex { key.hasSuffix($0) } ?? 1
      found[key] = words.dropFirst(end + 1).joined(separator: "-")
    default: found[key] = "\(value)"
    }
  }

  /// Summarizes a mount, a file or a ulimit, as in `data:ro`. Removes the fields that the summary covers from `item`.
  private static func summary(of item: inout [String: Any], named names: [String]) -> String {
    let limits = ["soft", "hard"].compactMap { item.removeValue(forKey: $0).map { "\($0)" } }
    if !limits.isEmpty { return limits.joined(separator: ":") }
    let isTmpfs = (item["kind"] as? String)?.hasSuffix("TMPFS") == true
    let source = isTmpfs ? "tmpfs" : item["kind"] != nil && names.count == 1 ? "anonymous" : names[names.count - 1]
    return source + (item.removeValue(forKey: "read_only") == nil ? "" : ":ro")
  }

  /// Returns the settings that Compose structures differently from `spec`, such as environment variables and ports, by
  /// their Compose keys. Clears those settings in `spec`.
  private static func takeKeyedFields(from spec: inout ServiceSpec) -> [String: String] {
    var found: [String: String] = [:]
    for variable in exchange(&spec.task.container.env, with: []) {
      let parts = variable.fields(separator: "=", maxSplits: 1)
      found["environment.\(parts[0])"] = parts.count > 1 ? String(parts[1]) : ""
    }
    for (name, value) in exchange(&spec.task.container.labels, with: [:]) { found["labels.\(name)"] = value }
    for (name, value) in exchange(&spec.labels, with: [:]) where found["labels.\(name)"] != value {
      found["deploy.labels.\(name)"] = value
    }
    let ports = exchange(&spec.task.ports, with: [])
    if !ports.isEmpty { found["ports"] = PortRanges.summary(of: ports) ?? PortRanges.list(of: ports) }
    let audiences = ports.filter { $0.audience != nil }.map {
      ($0.audience ?? []).map(\.rawValue).joined(separator: " ")
    }
    if !audiences.isEmpty {
      found["ports.public_on"] = audiences.distinct(by: \.self).map { $0.isEmpty ? "no node" : $0 }.joined(
        separator: ", ")
    }
    let resources = [
      "limits": exchange(&spec.task.limits, with: Resources()),
      "reservations": exchange(&spec.task.reservations, with: Resources()),
    ]
    for (name, amount) in resources {
      if amount.nanoCPUs > 0 { found["deploy.resources.\(name).cpus"] = "\(Double(amount.nanoCPUs) / 1e9)" }
      if amount.memoryBytes > 0 { found["deploy.resources.\(name).memory"] = size(amount.memoryBytes) }
    }
    // A policy of default values would otherwise have no line.
    if spec.defaultStandby != nil { found["x-warren.standby"] = "true" }
    let shared = exchange(&spec.task.container.options.shmBytes, with: 0)
    if shared > 0 { found["shm_size"] = size(shared) }
    // A Compose health check becomes both a readiness and a liveness probe. Drop the duplicate, to show it once.
    var liveness = spec.task.liveness
    liveness?.waitsForFirstSuccess = spec.task.readiness?.waitsForFirstSuccess ?? false
    if liveness == spec.task.readiness { spec.task.liveness = nil }
    return found
  }

  /// A size without rounding, so that no change is hidden.
  private static func size(_ bytes: Int64) -> String { bytes.isMultiple(of: 1 << 20) ? "\(bytes >> 20)M" : "\(bytes)" }
}
