import Foundation
import Testing

/// The package's own targets under `Sources`. Manifest and sources are read as text, because SwiftPM is locked while
/// it runs tests.
private struct TargetGraph {
  var declared: [String: Set<String>] = [:]
  /// SwiftPM lets a target import any module that happens to be built first, so imports may exceed `declared`.
  var imported: [String: Set<String>] = [:]

  init() throws {
    let root = URL(filePath: #filePath).appending(path: "../../..").standardized
    let manifest = try String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8)
    let sources = root.appending(path: "Sources")
    let targets = Set(try FileManager.default.contentsOfDirectory(atPath: sources.path).filter { !$0.hasPrefix(".") })
    for target in targets {
      declared[target] = try Self.dependencies(of: target, in: manifest).intersection(targets)
      imported[target] = try Self.imports(under: sources.appending(path: target)).intersection(targets)
    }
  }

  /// The target and all that it depends on, directly or transitively.
  func closure(of target: String) -> Set<String> {
    declared[target, default: []].reduce([target]) { $0.union(closure(of: $1)) }
  }

  private static func dependencies(of target: String, in manifest: String) throws -> Set<String> {
    let start = #"(?:library\(|\.(?:target|executableTarget)\(\s*name:)\s*"\#(target)""#
    let list = #"(?:\)|,\s*(?:dependencies:\s*)?\[([^\]]*)\])"#
    let match = try #require(manifest.firstMatch(of: try Regex(start + list)), "\(target) is not in Package.swift")
    return Set((match[1].substring ?? "").matches(of: /"(\w+)"/).map { String($0.1) })
  }

  private static func imports(under directory: URL) throws -> Set<String> {
    let statement = /(?:@\S+ )*(?:\w+ )?import (?:(?:struct|class|enum|protocol|typealias|func|var|let) )?(\w+)/
    var modules: Set<String> = []
    for file in try FileManager.default.subpathsOfDirectory(atPath: directory.path) where file.hasSuffix(".swift") {
      let lines = try Data(contentsOf: directory.appending(path: file)).split(separator: UInt8(ascii: "\n"))
      for line in lines.map({ String(decoding: $0, as: UTF8.self) }) where line.contains("import ") {
        if let match = line.trimmingPrefix(while: \.isWhitespace).prefixMatch(of: statement) {
          modules.insert(String(match.1))
        }
      }
    }
    return modules
  }
}

@Suite struct TargetDependencyTests {
  private static let daemonTargets: Set = [
    "CLinux", "ClusterStore", "Consensus", "Containerd", "ManagerCore", "ManagerAPI", "NodeDaemon", "Raft",
    "RaftStorage",
    "RaftTransport", "Worker",
  ]
  private static let graph = Result { try TargetGraph() }

  @Test func `The client depends on no daemon target`() throws {
    let graph = try Self.graph.get()
    #expect(graph.closure(of: "ClientCommands").intersection(Self.daemonTargets) == [])
  }

  @Test func `The client's targets import only what they declare`() throws {
    let graph = try Self.graph.get()
    for target in graph.closure(of: "ClientCommands") {
      let undeclared = try #require(graph.imported[target]).subtracting(try #require(graph.declared[target]))
      #expect(undeclared == [], "\(target) imports targets that Package.swift does not declare for it")
    }
  }

  /// Without this, a change of the manifest's layout could make the other two pass on an empty graph.
  @Test func `The graph has transitive dependencies and imports`() throws {
    let graph = try Self.graph.get()
    #expect(graph.closure(of: "NodeCommands").isSuperset(of: Self.daemonTargets))
    #expect(graph.closure(of: "ClientCommands").isSuperset(of: ["CommandKit", "Dashboard", "GRPCSupport"]))
    #expect(graph.imported["ClientCommands"]?.isSuperset(of: ["CommandKit", "WarrenAPI"]) == true)
  }
}
