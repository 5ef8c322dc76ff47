/// One version of a secret's value, sealed with the cluster's key. It never changes.
package struct SecretValue: Hashable, Sendable, Identifiable {
  package let id: Identifier<SecretValue>
  package var meta = Meta()
  package let secret: SecretID
  package let version: UInt64
  package var sealedData: [UInt8]
  /// Whether the value can be passed in an environment variable. Stored so that validation need not decrypt the value.
  package var fitsEnvironment = false
  package var unknown = UnknownFields()

  package init(secret: SecretID, version: UInt64, sealedData: [UInt8]) {
    id = Self.id(of: secret, version: version)
    self.secret = secret
    self.version = version
    self.sealedData = sealedData
  }

  package static func id(of secret: SecretID, version: UInt64) -> ID { ID("\(secret).\(version)") }

  /// The size limit of a value in an environment variable. It leaves room for the variable's name within the kernel's
  /// limit, `ContainerSpec.longestArgument`.
  package static let maximumEnvironmentBytes = 127 << 10

  package static func fitsEnvironment(_ data: [UInt8]) -> Bool {
    data.count <= maximumEnvironmentBytes && !data.contains(0) && String(validating: data, as: UTF8.self) != nil
  }
}
