/// A backup repository and the unencrypted credentials that open it.
package struct BackupAccess: Hashable, Sendable, CustomStringConvertible {
  package var repository: String
  package var password: String
  package var environment: [String: String] = [:]
  /// A private key for SFTP. Empty means that the node's own key is used.
  package var sshKey = ""
  /// Host keys in the format of `known_hosts`. Empty means that the node's own file is used.
  package var knownHosts = ""
  /// Root certificates in PEM. Empty means that the node's own trust store is used.
  package var caCertificates = ""

  private static let s3Keys = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]
  /// The environment variables that may be passed to restic. This is an allowlist, because variables such as
  /// `RESTIC_PASSWORD_COMMAND` or `LD_PRELOAD` would run a program as root on every node.
  private static let allowedVariables =
    s3Keys + [
      "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION", "AWS_REGION", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY",
      "RESTIC_COMPRESSION", "RESTIC_PACK_SIZE", "GOMAXPROCS", "GOGC", "RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD",
    ]

  package init(repository: String, password: String) {
    self.repository = repository
    self.password = password
  }

  /// Only the repository's address, so that the credentials stay out of logs.
  package var description: String { repository }

  /// - Throws: `invalidArgument`. The message never quotes a credential.
  package func validate() throws(WarrenError) {
    let location = try RepositoryLocation(repository)
    if password.isEmpty || password.hasNUL || password.utf8.count > 4096 {
      throw .invalid(
        "the password is not valid", "it is empty, has a NUL byte or is longer than 4096 bytes",
        "make one with 'openssl rand -base64 32'")
    }
    if let name = environment.keys.sorted().first(where: { !Self.allowedVariables.contains($0) }) {
      // A malformed line of the env file may be a secret key, so quote `name` only if it looks like a variable name.
      let shown = name.wholeMatch(of: /[A-Za-z]+(_[A-Za-z0-9]+)+|[A-Z]{1,10}/) == nil ? "a variable" : name.quoted
      throw .invalid(
        "\(shown) is not allowed in the env file", "restic runs as root on every node",
        "use only \(Self.allowedVariables.joined(separator: ", "))")
    }
    if environment.values.contains(where: { $0.hasNUL || $0.utf8.count > 8192 }) {
      throw .invalid("the env file is not valid", "a value has a NUL byte or more than 8192 bytes", "correct it")
    }
    // Without keys, restic would ask the cloud's metadata service for the machine's own credentials.
    if location == .s3, let missing = Self.s3Keys.first(where: { environment[$0, default: ""].isEmpty }) {
      throw .invalid("\(repository) needs keys", "\(missing) is not set", "set it in the file of --env-file")
    }
    try validateAuthorities(for: location)
    if sshKey.isEmpty, knownHosts.isEmpty { return }
    guard case .sftp = location else {
      throw .invalid("--ssh-key and --known-hosts do not apply", "\(repository) is not SFTP", "leave them out")
    }
    if sshKey.utf8.count + knownHosts.utf8.count > 64 << 10 {
      throw .invalid("the SSH key and known hosts are too large", "the limit is 64 KiB", "list only this server")
    }
    if !sshKey.isEmpty, !sshKey.contains("PRIVATE KEY-----") {
      throw .invalid("the SSH key is not valid", "it is not a private key", "give the file without .pub")
    }
  }

  private func validateAuthorities(for location: RepositoryLocation) throws(WarrenError) {
    if caCertificates.isEmpty { return }
    guard location == .s3 || location == .rest else {
      throw .invalid("--ca-file does not apply", "\(repository) is neither S3 nor REST", "leave it out")
    }
    guard caCertificates.utf8.count <= 64 << 10, caCertificates.contains("-----BEGIN CERTIFICATE-----") else {
      throw .invalid("--ca-file is not valid", "it has no certificate in PEM, or more than 64 KiB", "check the file")
    }
  }
}
