package import ClusterModel
import OCI

extension ClusterSecret {
  /// - Parameter size: the size of the secret's value in bytes.
  package func validate(size: Int) throws(WarrenError) {
    try kind.validate(size: size)
    try LabelRules.validate(labels, of: kind.noun)
    guard kind == .registry else {
      if !username.isEmpty { throw .invalid("a user name is given", "only a registry login has one", "leave it out") }
      return try kind.validate(name: name)
    }
    guard (try? ImageReference("\(name)/image"))?.loginName == name else {
      throw .invalid(
        "\(name.quoted) is not a registry", "images could not name it",
        "use its host as in an image's name, such as docker.io or registry.local:5000")
    }
    // HTTP basic authentication forbids colons and control characters (RFC 7617, section 2).
    let isValid = username.unicodeScalars.allSatisfy { $0 != ":" && $0.properties.generalCategory != .control }
    guard isValid, (1...1024).contains(username.utf8.count) else {
      throw .invalid(
        "the user name is not valid", "it is empty, too long, or has a colon or a control character", "give another")
    }
  }
}
