import ClusterModel

/// Reads `x-warren: {standby: ...}` of a mount, a top-level volume, a service or a file.
enum ComposeStandby {
  static let key = "standby"

  /// Returns the `standby` value in the `x-warren` of `owner`, if it has one.
  static func value(of owner: DocumentValue) throws -> DocumentValue? {
    guard owner.isMapping, let settings = try owner.entriesByKey()["x-warren"]?.value, settings.isMapping else {
      return nil
    }
    return try settings.entriesByKey()[key]?.value
  }

  /// Parses a `standby` value. Returns nil for `false`.
  static func policy(_ value: DocumentValue) throws -> StandbyPolicy? {
    // Treating an empty value as `false` would leave the user without the standby that they expect.
    if value.isNull { throw value.error("the standby is empty; give true, false or its settings") }
    var policy = StandbyPolicy()
    if let word = try? value.text(), ["auto", "lossless", "manual"].contains(word) {
      throw value.error("a standby is true, false or its settings; write: standby: {failover: \(word)}")
    }
    guard value.isMapping else { return try value.flag() ? policy : nil }
    for field in try value.fields() {
      switch field.key.replacing("-", with: "_") {
      case "node": policy.node = try field.value.text().isEmpty ? nil : NodeID(field.value.text())
      case "every":
        policy.interval = try field.value.text(DurationText.parse)
        policy.preferCopies()
      case "wal": policy.wal = try wal(field.value)
      case "failover":
        policy.failover = try field.value.choice([("manual", .manual), ("lossless", .lossless), ("auto", .auto)])
      case "max_loss": policy.maxLoss = try field.value.text(DurationText.parse)
      case "max_freeze": policy.maxFreeze = try field.value.text(DurationText.parse)
      case "bandwidth":
        let bytes = try field.value.text(ByteSize.parse)
        policy.bandwidth = bytes == 0 ? nil : bytes
        if bytes > 0 { policy.preferCopies() }
      default:
        throw DocumentError.unknown(field, ["node", "every", "failover", "wal", "max_loss", "max_freeze", "bandwidth"])
      }
    }
    do { try policy.validate() } catch { throw value.error(error.message) }
    return policy
  }

  private static func wal(_ value: DocumentValue) throws -> StandbyPolicy.WAL {
    if let isOn = try? value.flag() { return isOn ? .required : .off }
    return try value.choice([("true", .required), ("false", .off), ("sync", .sync), ("async", .async)])
  }
}

extension ComposeService {
  /// Reads the policies of the service's mounts, and its default: the service's own key, or else that of the file.
  mutating func readStandbys(of service: DocumentValue) throws {
    for volume in volumes.keepingLast(by: \.mount.target) {
      spec.standbys[volume.mount.target] = volume.standby
      if volume.declinesStandby { spec.declinedStandbys.insert(volume.mount.target) }
    }
    let own = try ComposeStandby.value(of: service)
    guard let value = try own ?? resources.defaultStandby() else { return }
    spec.defaultStandby = try ComposeStandby.policy(value)
    // The spec does not say where its default was written, so only the reader can see these two mistakes.
    if own == nil, spec.defaultStandby?.wal.isRequired == true {
      throw value.error("'wal' is only for PostgreSQL; set it on the database's service or volume, not for the file")
    }
    if own != nil, spec.defaultStandby != nil, spec.isDisposable {
      throw value.error(
        "service \(key) is disposable and asks for a standby; leave one of the two keys out, "
          + "or keep that data in a named volume and set the key there")
    }
    if spec.defaultStandby == nil { spec.declinedStandbys.insert(ServiceSpec.everyTarget) }
  }
}
