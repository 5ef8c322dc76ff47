import ChildProcess
import ClusterModel
import Foundation

/// Reads, writes and deletes single files of a repository.
///
/// restic has no command that writes or deletes one, and it reports a download that broke off like a file that is cut
/// short. The layouts are in https://restic.readthedocs.io/en/stable/100_references.html.
struct RepositoryFiles: Sendable {
  enum Kind: String {
    case pack = "data"
    case snapshot = "snapshots"
    case index
  }

  private enum Transfer {
    case download(to: String)
    /// The id is the file's SHA-256.
    case upload(from: String, id: String)
    case delete
  }

  private static let timeout = Duration.seconds(3600)

  let restic: Restic

  /// - Parameter id: 64 hexadecimal digits.
  func read(_ kind: Kind, _ id: String) async throws -> [UInt8] {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let local = try scratch.write([], as: "download")
    let file = try name(kind, id)
    if let reason = try await perform(.download(to: local), on: file, scratch) {
      throw WarrenError(
        .failedPrecondition,
        "cannot read \(restic.repository)/\(file) (\(reason)); it was left as it is; if its disk has bad sectors, "
          + "replace it with the copy that 'ddrescue' makes; then repair again")
    }
    return Array(try Data(contentsOf: URL(filePath: local)))
  }

  /// Returns once the pack has been read back unchanged.
  func write(_ pack: PackFile) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let file = try name(.pack, pack.id)
    let local = try scratch.write(pack.bytes, as: "upload")
    var failure = try await perform(.upload(from: local, id: pack.id), on: file, scratch)
    // The part that was written may have filled the disk.
    if failure != nil { _ = try? await perform(.delete, on: "\(file)-tmp", scratch) }
    if failure == nil, try await read(.pack, pack.id) != pack.bytes { failure = "it reads back with other contents" }
    guard let failure else { return }
    throw WarrenError(
      .failedPrecondition, "cannot write \(restic.repository)/\(file) (\(failure)); check its disk, and repair again")
  }

  func delete(_ kind: Kind, _ id: String) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let file = try name(kind, id)
    guard let reason = try await perform(.delete, on: file, scratch) else { return }
    throw WarrenError(
      .failedPrecondition, "cannot delete \(restic.repository)/\(file) (\(reason)); delete that file, and repair again")
  }

  /// Throws if the server is append-only, which it shows by refusing to delete even a pack that does not exist.
  func requireDeletions() async throws {
    guard restic.repository.hasPrefix("rest:") else { return }
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let reason = try await perform(.delete, on: try name(.pack, PackFile.id(of: [])), scratch)
    if reason?.contains("403") == true { throw restic.appendOnly }
  }

  private func name(_ kind: Kind, _ id: String) throws -> String {
    let isNested = try kind == .pack && RepositoryLocation(restic.access.repository) != .rest
    return isNested ? "data/\(id.prefix(2))/\(id)" : "\(kind.rawValue)/\(id)"
  }

  /// - Returns: why the transfer failed, or nil.
  private func perform(_ transfer: Transfer, on name: String, _ scratch: PrivateDirectory) async throws -> String? {
    let exit: ChildCommand.Exit<String>
    switch try RepositoryLocation(restic.access.repository) {
    case .directory:
      exit = try await localCommand(transfer, on: name).text(timeout: Self.timeout, limit: 64 << 10)
    case .sftp(let user, let host, let port):
      let settings = [user.map { "User=\($0)" }, port.map { "Port=\($0)" }].compactMap(\.self).flatMap { ["-o", $0] }
      let server = host.contains(":") ? "[\(host)]" : host
      let arguments = ["-b", "-"] + (try restic.sshOptions(writing: scratch.write)) + settings + [server]
      let command = ChildCommand("sftp", arguments, input: .text(sftpBatch(transfer, on: name)))
      exit = try await command.text(timeout: Self.timeout, limit: 64 << 10)
    case .s3, .rest:
      exit = try await request(transfer, on: name, scratch).run(timeout: Self.timeout)
    }
    return exit.succeeded ? nil : exit.errors.trimmingCharacters(in: .whitespacesAndNewlines).clipped(toBytes: 200)
  }

  /// A program does the work, so that a network mount that hangs blocks no thread of the daemon.
  private func localCommand(_ transfer: Transfer, on name: String) -> ChildCommand {
    let path = "\(restic.repository)/\(name)"
    switch transfer {
    case .download(let local): return ChildCommand("cp", [path, local])
    case .delete: return ChildCommand("rm", ["-f", path])
    case .upload(let local, _):
      let script = #"mkdir -p "${2%/*}" && cp "$1" "$2-tmp" && sync "$2-tmp" && mv "$2-tmp" "$2" && sync "${2%/*}""#
      return ChildCommand("sh", ["-c", script, "sh", local, path])
    }
  }

  private func sftpBatch(_ transfer: Transfer, on name: String) -> String {
    let directory = restic.repository.replacing(#/^sftp:(//[^/]+/|[^:]+:)/#, with: "")
    let path = "\(directory)/\(name)".replacing(#/["\\]/#) { "\\\($0.0)" }
    switch transfer {
    case .download(let local): return "get \"\(path)\" \"\(local)\"\n"
    case .delete: return "rm \"\(path)\"\n"
    case .upload(let local, let id):
      // The dash ignores that the directory exists.
      return """
        -mkdir "\(path.dropLast(id.count + 1))"
        put -f "\(local)" "\(path)-tmp"
        rename "\(path)-tmp" "\(path)"

        """
    }
  }

  private func request(_ transfer: Transfer, on name: String, _ scratch: PrivateDirectory) throws -> Curl {
    let isS3 = restic.repository.hasPrefix("s3:")
    let variables = restic.access.environment
    let address = restic.repository.drop { $0 != ":" }.dropFirst()
    let url = (address.contains("://") ? "" : "https://") + "\(address)/\(name)"
    var curl = Curl(url: url.replacing(" ", with: "%20"))
    var bodyDigest = PackFile.id(of: [])
    switch transfer {
    case .download(let local): curl.add("output", local)
    case .delete: curl.add("request", "DELETE")
    case .upload(let local, let id):
      curl.add("upload-file", local)
      curl.add("request", isS3 ? "PUT" : "POST")
      bodyDigest = id
    }
    curl.add("fail")
    if !restic.access.caCertificates.isEmpty {
      curl.add("cacert", try scratch.write(Array(restic.access.caCertificates.utf8), as: "ca"))
    }
    for key in ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"] { curl.environment[key.lowercased()] = variables[key] }
    let login =
      isS3 ? ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] : ["RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD"]
    if variables[login[0]] != nil { curl.add("user", login.map { variables[$0] ?? "" }.joined(separator: ":")) }
    guard isS3 else { return curl }
    curl.add("aws-sigv4", "aws:amz:\(variables["AWS_DEFAULT_REGION"] ?? variables["AWS_REGION"] ?? "us-east-1"):s3")
    curl.add("header", "x-amz-content-sha256: \(bodyDigest)")
    if let token = variables["AWS_SESSION_TOKEN"] { curl.add("header", "x-amz-security-token: \(token)") }
    return curl
  }
}
