import Foundation
import HostNetwork
import Testing

struct FenceRulesTests {
  @Test func theNftablesFilesUsedByTheVMFencingTestsMatchTheGeneratedRules() throws {
    let directory = URL(filePath: #filePath).deletingLastPathComponent().path + "/../../../test/vm/guest/fence"
    let files: [String: FenceRules] = [
      "timer": .startTimer(7, .seconds(30)), "open": .open(timer: 7), "close": .close, "remove": .remove,
    ]
    for (name, rules) in files {
      #expect(try String(contentsOfFile: "\(directory)/\(name).nft", encoding: .utf8) == rules.script)
    }
  }
}
