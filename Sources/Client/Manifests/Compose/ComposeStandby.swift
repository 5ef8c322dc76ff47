import ClusterModel

/// Reads `x-warren: {standby: ...}` of a mount or a top-level volume.
enum ComposeStandby {
  static let key = "standby"

  /// Returns the `standby` value of a mount or a volume, if it has one.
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
    guard value.isMapping else { return try value.flag() ? policy : nil }
    for field in try value.fields() {
      switch field.key.replacing("-", with: "_") {
      case "node": policy.node = try field.value.text().isEmpty ? nil : NodeID(field.value.text())
      case "every": policy.interval = try field.value.text(DurationText.parse)
      case "failover": policy.failover = try field.value.choice([("manual", .manual), ("auto", .auto)])
      case "max_loss": policy.maxLoss = try field.value.text(DurationText.parse)
      case "max_freeze": policy.maxFreeze = try field.value.text(DurationText.parse)
      case "bandwidth":
        let bytes = try field.value.text(ByteSize.parse)
        policy.bandwidth = bytes == 0 ? nil : bytes
      default: throw DocumentError.unknown(field, ["node", "every", "failover", "max_loss", "max_freeze", "bandwidth"])
      }
    }
    do { try policy.validate() } catch { throw value.error(error.message) }
    return policy
  }
}
