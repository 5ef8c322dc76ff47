package import ArgumentParser
package import ClusterModel
import Manifests

/// The options that name the files holding a backup repository's credentials.
package struct RepositoryOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("File with the repository's password, or - for standard input.", valueName: "file"),
    completion: .file())
  package var passwordFile: String?
  @Option(
    help: ArgumentHelp(
      "File with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD.",
      valueName: "file"),
    completion: .file())
  var envFile: String?
  @Option(
    help: ArgumentHelp("Private key without a passphrase for SFTP (default: root's on each node).", valueName: "file"),
    completion: .file())
  var sshKey: String?
  @Option(
    help: ArgumentHelp("Host key of the SFTP server (default: root's known_hosts on each node).", valueName: "file"),
    completion: .file())
  var knownHosts: String?
  @Option(
    help: ArgumentHelp("Certificate of the authority of an S3 or REST server, in PEM.", valueName: "file"),
    completion: .file())
  var caFile: String?

  private static let mostBytes = 64 << 10

  package init() {}

  package var isEmpty: Bool { [passwordFile, envFile, sshKey, knownHosts, caFile].allSatisfy { $0 == nil } }

  /// Returns the complete, validated credentials for the repository.
  package func access(to repository: String) throws -> BackupAccess {
    if passwordFile == nil {
      throw WarrenError.invalid("--password-file is missing", "backups are encrypted", "name a file with the password")
    }
    var access = try given()
    access.repository = repository
    try access.validate()
    return access
  }

  /// Returns the credentials from the files that the user named. A field is empty if its option was not given.
  package func given() throws -> BackupAccess {
    var access = BackupAccess(repository: "", password: try Self.text(of: passwordFile))
    access.sshKey = try Self.text(of: sshKey).replacing("\r\n", with: "\n")
    access.knownHosts = try Self.text(of: knownHosts).replacing("\r\n", with: "\n")
    access.caCertificates = try Self.text(of: caFile).replacing("\r\n", with: "\n")
    if let envFile { access.environment = try EnvironmentFile.literalValues(try Self.text(of: envFile), file: envFile) }
    return access
  }

  /// Reads a file, and trims a byte order mark and surrounding white space, as restic does with a password file.
  private static func text(of path: String?) throws -> String {
    guard let path else { return "" }
    let bytes: [UInt8]
    do { bytes = try InputFile.read(path == "-" ? nil : path, upTo: mostBytes + 1) } catch {
      throw WarrenError.invalid("cannot read \(path)", error.reason, "check the path")
    }
    guard bytes.count <= mostBytes, !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else {
      throw WarrenError.invalid("cannot use \(path)", "it is not UTF-8 text of at most 64 KiB", "check the file")
    }
    var rest = text.unicodeScalars.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 1 : 0)
    rest = rest.drop(while: \.properties.isWhitespace)
    while rest.last?.properties.isWhitespace == true { rest = rest.dropLast() }
    if rest.isEmpty { throw WarrenError.invalid("cannot use \(path)", "it is empty", "check the file") }
    return String(rest)
  }
}
