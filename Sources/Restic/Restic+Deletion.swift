import ChildProcess
import ClusterModel
import Foundation

/// Deletes single files of a repository, for which restic 0.14 has no command.
/// The layouts are in https://restic.readthedocs.io/en/stable/100_references.html.
extension Restic {
  enum FileKind: String {
    case pack = "data"
    case snapshot = "snapshots"
  }

  /// SHA-256 of an empty body.
  private static let emptyDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

  /// - Parameter id: 64 hexadecimal digits.
  func delete(_ kind: FileKind, _ id: String) async throws {
    let location = try RepositoryLocation(access.repository)
    let name = kind == .pack && location != .rest ? "data/\(id.prefix(2))/\(id)" : "\(kind.rawValue)/\(id)"
    let files = PrivateDirectory(for: "restic")
    defer { files.remove() }
    let failure: String?
    switch location {
    case .directory:
      failure = unlink("\(repository)/\(name)") == 0 || errno == ENOENT ? nil : String(cString: strerror(errno))
    case .sftp(let user, let host, let port):
      let settings = [user.map { "User=\($0)" }, port.map { "Port=\($0)" }].compactMap(\.self).flatMap { ["-o", $0] }
      let arguments = try sshOptions(writing: files.write) + settings + [host.contains(":") ? "[\(host)]" : host]
      let directory = repository.replacing(#/^sftp:(//[^/]+/|[^:]+:)/#, with: "")
      let quoted = "\(directory)/\(name)".replacing(#/["\\]/#) { "\\\($0.0)" }
      let command = ChildCommand("sftp", ["-b", "-"] + arguments, input: .text("rm \"\(quoted)\"\n"))
      let exit = try await command.text(timeout: Self.shortTimeout, limit: 64 << 10)
      failure = exit.succeeded ? nil : exit.errors
    case .s3, .rest:
      var curl = deletion(of: name, isS3: location == .s3)
      if !access.caCertificates.isEmpty {
        curl.add("cacert", try files.write(Array(access.caCertificates.utf8), as: "ca"))
      }
      let exit = try await curl.run(timeout: Self.shortTimeout)
      if location == .rest, exit.errors.contains("403") { throw appendOnly }
      failure = exit.succeeded ? nil : exit.errors
    }
    guard let reason = failure?.trimmingCharacters(in: .whitespacesAndNewlines).clipped(toBytes: 200) else { return }
    throw WarrenError(
      .failedPrecondition, "cannot delete \(repository)/\(name) (\(reason)); delete that file, and repair again")
  }

  private func deletion(of name: String, isS3: Bool) -> Curl {
    let variables = access.environment
    let address = repository.drop { $0 != ":" }.dropFirst()
    let url = (address.contains("://") ? "" : "https://") + "\(address)/\(name)"
    var curl = Curl(url: url.replacing(" ", with: "%20"))
    curl.add("request", "DELETE")
    curl.add("fail")
    for key in ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"] { curl.environment[key.lowercased()] = variables[key] }
    let login = isS3 ? ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] : ["RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD"]
    if variables[login[0]] != nil { curl.add("user", login.map { variables[$0] ?? "" }.joined(separator: ":")) }
    guard isS3 else { return curl }
    curl.add("aws-sigv4", "aws:amz:\(variables["AWS_DEFAULT_REGION"] ?? variables["AWS_REGION"] ?? "us-east-1"):s3")
    curl.add("header", "x-amz-content-sha256: \(Self.emptyDigest)")
    if let token = variables["AWS_SESSION_TOKEN"] { curl.add("header", "x-amz-security-token: \(token)") }
    return curl
  }
}
