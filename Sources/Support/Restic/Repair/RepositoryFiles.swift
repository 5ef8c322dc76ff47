import ChildProcess
import ClusterModel
import Foundation

/// Edits a repository in a directory, or on an SFTP or REST server, by reading, writing and deleting its files.
///
/// restic 0.14 has no command that writes or deletes a single file, and cannot tell an interrupted download from a
/// truncated file. The layouts are in https://restic.readthedocs.io/en/stable/100_references.html.
struct RepositoryFiles: RepositoryEditor {
  private enum Transfer {
    case download(to: String)
    case upload(from: String)
    case delete
  }

  private static let timeout = Duration.seconds(3600)

  let restic: Restic

  func tryOut() async throws { _ = try await read("config") }

  /// Throws if the REST server is append-only. Such a server refuses to delete even a pack that does not exist.
  func requireDeletion(of packs: [String]) async throws {
    guard restic.repository.hasPrefix("rest:") else { return }
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let reason = try await perform(.delete, on: name(.pack, PackFile.id(of: [])), scratch)
    if reason?.contains("403") == true { throw restic.appendOnly }
  }

  func readPack(_ id: String) async throws -> [UInt8] { try await read(name(.pack, id)) }

  func isCorrupt(_ kind: RepositoryFileKind, _ id: String) async throws -> Bool {
    let contents = try await read(name(kind, id))
    guard try await read(name(kind, id)) == contents else { throw restic.unstable("file \(id.prefix(8))") }
    return PackFile.id(of: contents) != id
  }

  func salvage(_ packs: [DamagedPack]) async throws -> [String: Set<String>] {
    let key = try await restic.masterKey()
    var salvaged: [String: Set<String>] = [:]
    for pack in packs where !pack.intact.isEmpty {
      let contents = try await contents(of: pack, in: restic)
      let copy = try PackFile(pack.intact.map { ($0, $0.bytes(in: contents)) }, key: key)
      try await write(copy)
      salvaged[copy.id] = Set(pack.intact.map(\.id))
    }
    return salvaged
  }

  func delete(_ kind: RepositoryFileKind, _ id: String) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let file = name(kind, id)
    if let reason = try await perform(.delete, on: file, scratch) { throw restic.cannotDelete(file, because: reason) }
  }

  /// Uploads the pack, and verifies it by reading it back.
  func write(_ pack: PackFile) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let file = name(.pack, pack.id)
    let local = try scratch.write(pack.bytes, as: "upload")
    var failure = try await perform(.upload(from: local), on: file, scratch)
    // Remove the partial upload, which may have filled the disk.
    if failure != nil { _ = try? await perform(.delete, on: "\(file)-tmp", scratch) }
    if failure == nil, try await read(file) != pack.bytes { failure = "it reads back with other contents" }
    guard let failure else { return }
    throw WarrenError(
      .failedPrecondition, "cannot write \(restic.repository)/\(file) (\(failure)); check its disk, and repair again")
  }

  private func read(_ file: String) async throws -> [UInt8] {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    let local = try scratch.write([], as: "download")
    guard let reason = try await perform(.download(to: local), on: file, scratch) else {
      return Array(try Data(contentsOf: URL(filePath: local)))
    }
    // These are the messages with which cp, sftp and a REST server report a disk error.
    let mayBeDisk = ["Input/output error", ": Failure", "error: 500"].contains(where: reason.contains)
    let advice =
      mayBeDisk
      ? "if its disk has bad sectors, replace it with the copy that 'ddrescue' makes, and repair again"
      : "check that \(Restic.hostName) can reach the file, and may read it"
    throw WarrenError(.failedPrecondition, "cannot read \(restic.repository)/\(file) (\(reason)); \(advice)")
  }

  private func name(_ kind: RepositoryFileKind, _ id: String) -> String {
    restic.repository.hasPrefix("rest:") ? "\(kind.rawValue)/\(id)" : kind.path(of: id)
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
    default:
      exit = try await request(transfer, on: name, scratch).run(timeout: Self.timeout)
    }
    return exit.succeeded ? nil : exit.errors.trimmingCharacters(in: .whitespacesAndNewlines).clipped(toBytes: 200)
  }

  /// Returns a command that does the transfer. A child process is used so that a hung network mount blocks no thread of
  /// the daemon.
  private func localCommand(_ transfer: Transfer, on name: String) -> ChildCommand {
    let path = "\(restic.repository)/\(name)"
    switch transfer {
    case .download(let local): return ChildCommand("cp", [path, local])
    case .delete: return ChildCommand("rm", ["-f", path])
    case .upload(let local):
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
    case .upload(let local):
      // The leading dash makes sftp continue if the directory already exists.
      return """
        -mkdir "\(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])"
        put -f "\(local)" "\(path)-tmp"
        rename "\(path)-tmp" "\(path)"

        """
    }
  }

  private func request(_ transfer: Transfer, on name: String, _ scratch: PrivateDirectory) throws -> Curl {
    let variables = restic.access.environment
    let address = restic.repository.drop { $0 != ":" }.dropFirst()
    let url = (address.contains("://") ? "" : "https://") + "\(address)/\(name)"
    var curl = Curl(url: url.replacing(" ", with: "%20"))
    switch transfer {
    case .download(let local): curl.add("output", local)
    case .delete: curl.add("request", "DELETE")
    case .upload(let local):
      curl.add("upload-file", local)
      curl.add("request", "POST")
    }
    curl.add("fail")
    if !restic.access.caCertificates.isEmpty {
      curl.add("cacert", try scratch.write(Array(restic.access.caCertificates.utf8), as: "ca"))
    }
    for key in ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"] { curl.environment[key.lowercased()] = variables[key] }
    if let user = variables["RESTIC_REST_USERNAME"] {
      curl.add("user", "\(user):\(variables["RESTIC_REST_PASSWORD"] ?? "")")
    }
    return curl
  }
}
