import ClusterModel

/// Parses `--secret` and `--config` as `NAME[,target=PATH][,uid=N][,gid=N][,mode=0400]`, and `--secret-env VAR=NAME`.
enum SecretText {
  static func parseSecret(_ text: String) throws -> SecretReference {
    try parse(text, .secret, directory: "/run/secrets/")
  }
  static func parseConfig(_ text: String) throws -> SecretReference { try parse(text, .config, directory: "/") }

  static func parseEnvironment(_ text: String) throws -> SecretReference {
    let (variable, name) = try KeyValue.split(
      text, what: "a variable and a secret's name", example: "DB_PASSWORD=db-password")
    // The error does not quote `name`, in case the user typed the secret's value instead of its name.
    guard (try? ClusterSecret.Kind.secret.validate(name: name)) != nil else {
      throw ValueError("what follows '\(variable)=' must be the name of a secret; make one with 'warren secret create'")
    }
    return SecretReference(name: name, target: variable)
  }

  /// Parses a reference with Swarm's defaults: https://docs.docker.com/reference/cli/docker/service/create/#secret
  /// - Parameter directory: the directory in the container for a relative target.
  private static func parse(_ text: String, _ kind: ClusterSecret.Kind, directory: String) throws -> SecretReference {
    let usage = "use NAME[,target=PATH][,uid=N][,gid=N][,mode=0400]"
    var fields: [String: String] = [:]
    for (index, part) in text.fields(separator: ",").enumerated() {
      let pair = part.fields(separator: "=", maxSplits: 1).map(String.init)
      let (key, value) =
        pair.count == 2 ? (pair[0] == "src" ? "source" : pair[0], pair[1]) : (index == 0 ? "source" : "", pair[0])
      guard ["source", "target", "uid", "gid", "mode"].contains(key) else {
        throw ValueError("'\(part)' is not understood; \(usage)")
      }
      guard fields.updateValue(value, forKey: key) == nil else { throw ValueError("'\(key)' is given twice; \(usage)") }
    }
    guard let name = fields["source"] else { throw ValueError("no \(kind.noun) is named; \(usage)") }
    do { try kind.validate(name: name) } catch { throw ValueError(error.message) }
    func number(_ key: String, radix: Int = 10, default fallback: UInt32) throws -> UInt32 {
      guard let text = fields[key] else { return fallback }
      if let number = UInt32(text, radix: radix) { return number }
      throw ValueError("\(key) '\(text)' is not \(radix == 8 ? "an octal" : "a") number; \(usage)")
    }
    let target = fields["target"] ?? name
    var reference = SecretReference(
      name: name, target: target.hasPrefix("/") ? target : directory + target,
      mode: try number("mode", radix: 8, default: 0o444))
    (reference.uid, reference.gid) = (try number("uid", default: 0), try number("gid", default: 0))
    return reference
  }
}
