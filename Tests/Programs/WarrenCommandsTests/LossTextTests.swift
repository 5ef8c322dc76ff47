import Testing
import WarrenProto

@testable import ClientCommands

@Suite struct LossTextTests {
  private func lastLine(nodes: Int, needed: Set<Int>) -> Substring? {
    let losses = (1...nodes).map { number in
      Warren_V1_NodeLoss.with {
        ($0.nodeID, $0.keepsQuorum) = ("n\(number)", true)
        $0.effects = [.with { ($0.name, $0.verdict) = ("db", needed.contains(number) ? "stops" : "serves") }]
      }
    }
    return LossText.render(losses, inFull: false).split(separator: "\n").last
  }

  @Test func `A long list ends with the nodes whose loss would stop something`() {
    #expect(lastLine(nodes: 10, needed: [2, 5]) == "Not to be lost: n2, n5")
    #expect(lastLine(nodes: 10, needed: []) == "If any one node is lost: nothing stops")
    #expect(lastLine(nodes: 3, needed: [2]) == "✓ If n3 is lost: nothing stops")
  }
}
