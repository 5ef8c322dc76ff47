import Foundation
import Testing

@testable import HostNetwork

@Suite struct HostFilesTests {
  private let folder = FileManager.default.temporaryDirectory.appending(
    path: "warren-files-\(UInt32.random(in: .min ... .max))"
  ).path

  private func write(_ resolver: String) throws {
    try HostFiles(hostname: "web-1", address: nil, resolver: resolver).write(to: folder)
  }
  private var resolver: String? { try? String(contentsOfFile: "\(folder)/resolv.conf", encoding: .utf8) }

  @Test func resolvConfIsRewrittenInPlaceSoThatARunningContainerSeesNewNameServers() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("")
    // Keep the file open: like a container's mount, the handle refers to the inode and not the name.
    let mounted = try #require(FileHandle(forReadingAtPath: "\(folder)/resolv.conf"))
    #expect(try HostFiles.renew(resolver: "nameserver 10.0.0.1\nsearch lan\n", in: folder))
    #expect(try mounted.readToEnd() == Data("nameserver 10.0.0.1\nsearch lan\n".utf8))
    #expect(try HostFiles.renew(resolver: "nameserver 10.0.0.2\n", in: folder))
    #expect(resolver == "nameserver 10.0.0.2\n", "nothing of a longer one stays")
    #expect(try !HostFiles.renew(resolver: "nameserver 10.0.0.2\n", in: folder))
  }

  @Test func aResolvConfThatTheContainerChangedIsNotReplaced() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("nameserver 10.0.0.1\n")
    try "nameserver 10.9.9.9\n".write(toFile: "\(folder)/resolv.conf", atomically: false, encoding: .utf8)
    #expect(try !HostFiles.renew(resolver: "nameserver 10.0.0.2\n", in: folder))
    #expect(resolver == "nameserver 10.9.9.9\n")
  }

  @Test func updatingResolvConfCreatesNoFilesForARemovedContainer() throws {
    #expect(try !HostFiles.renew(resolver: "nameserver 10.0.0.2\n", in: folder))
    #expect(!FileManager.default.fileExists(atPath: folder))
  }

  @Test func aTasksHostsFileIncludesTheNodesEntries() {
    let files = HostFiles(hostname: "web-1", address: nil, resolver: "", nodeHosts: "127.0.0.1 localhost\n10.0.0.5 db")
    #expect(files.hosts == "127.0.0.1 localhost\n10.0.0.5 db\n127.0.1.1\tweb-1\n")
    #expect(
      HostFiles(hostname: "web-1", address: "10.88.0.2", resolver: "").hosts.hasSuffix(
        "ip6-loopback\n10.88.0.2\tweb-1\n"))
  }
}
