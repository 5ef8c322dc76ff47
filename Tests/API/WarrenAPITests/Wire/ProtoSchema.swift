import Foundation
import SwiftProtobuf

/// The messages of Warren's protos. They are read from the sources, because SwiftProtobuf has no reflection.
struct ProtoSchema {
  struct Field {
    let name: String
    /// For a map, the type of its values.
    let type: String
    let isMap: Bool
  }

  private(set) var messages: [String: [Field]] = [:]
  /// The request and the response of each RPC.
  private(set) var methods: [String: [String]] = [:]

  init() throws {
    let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../../../api/proto")
    for file in try FileManager.default.contentsOfDirectory(atPath: directory.path) where file.hasSuffix(".proto") {
      let text = try String(contentsOf: directory.appending(path: file), encoding: .utf8)
      if text.contains("package warren.v1;") { read(text) }
    }
  }

  static func name(of type: any SwiftProtobuf.Message.Type) -> String {
    String(type.protoMessageName.split(separator: ".").last ?? "")
  }

  private mutating func read(_ text: String) {
    let code = text.split(separator: "\n").map { $0.components(separatedBy: "//")[0] }.joined(separator: " ")
    // For each open block, the message that its fields belong to.
    var owners: [String?] = []
    var statement = ""
    for character in code {
      guard "{};".contains(character) else {
        statement.append(character)
        continue
      }
      let words = statement.split { " <>,=".contains($0) }.map(String.init)
      statement = ""
      let owner = owners.last ?? nil
      if words.first == "rpc" {
        let names = words.joined(separator: " ").split { " ()".contains($0) }.map(String.init)
        methods[names[1]] = names.dropFirst(2).filter { $0 != "stream" && $0 != "returns" }
      }
      if character == "}" {
        owners.removeLast()
      } else if character == "{", words[0] == "message" {
        messages[words[1]] = []
        owners.append(words[1])
      } else if character == "{" {
        owners.append(words[0] == "oneof" ? owner : nil)
      } else if let owner, !["reserved", "option"].contains(words[0]) {
        let typeAndName = Array(words.prefix { Int($0) == nil }.suffix(2))
        messages[owner]?.append(Field(name: typeAndName[1], type: typeAndName[0], isMap: words[0] == "map"))
      }
    }
  }
}
