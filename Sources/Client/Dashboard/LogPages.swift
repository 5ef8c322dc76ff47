import ClusterModel
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Reads pages of the merged log of some services.
///
/// A page is addressed by a time. Lines that were written together share theirs, so a page never ends among them.
struct LogPages: Sendable {
  struct Page: Sendable {
    var lines: [Warren_V1_LogEntry] = []
    /// The time from which the next page in the same direction is read; nil if the log ends here.
    var edge: Timestamp?
    /// Why lines are missing.
    var notes: [String] = []

    func json() throws -> String {
      let lines = try lines.map { try $0.json() }.joined(separator: ",")
      let edge = try edge?.wire.json() ?? "null"
      return #"{"edge":\#(edge),"notes":\#(try notes.distinct(by: \.self).json()),"lines":[\#(lines)]}"#
    }
  }

  /// Adds a line to those of one service, and returns whether to read on.
  private typealias Take = @Sendable (inout [Warren_V1_LogEntry], Warren_V1_LogEntry) -> Bool

  /// A node limits the logs that are open at once.
  private static let servicesAtOnce = 4

  let client: WarrenClient
  let services: [String]
  /// If set, the lines of other nodes are left out.
  var node: String?

  func page(before end: Timestamp?, count: Int) async throws -> Page {
    var page = try await read(
      .with {
        $0.tail = UInt32(clamping: count + 1)
        if let end { $0.until = end.wire }
      })
    guard page.lines.count > count else { return onNode(page) }
    let start = page.lines[page.lines.count - count].time
    let first = try await read(
      .with {
        $0.since = start.wire
        $0.until = (start + .nanoseconds(1)).wire
      })
    page.lines = first.lines.filter { $0.time == start } + page.lines.filter { $0.time > start }
    page.edge = start
    return onNode(page)
  }

  func page(after start: Timestamp, count: Int) async throws -> Page {
    var page = try await read(.with { $0.since = (start + .nanoseconds(1)).wire }) { lines, line in
      lines.append(line)
      return lines.count <= count || lines[count - 1].at == line.at
    }
    guard page.lines.count > count else { return onNode(page) }
    let end = page.lines[count - 1].time
    page.lines.removeAll { $0.time > end }
    page.edge = end
    return onNode(page)
  }

  /// The last lines of the whole log that contain the text as the page shows them, ignoring case.
  func lastMatches(of text: String, count: Int) async throws -> Page {
    let wanted = text.lowercased()
    var page = try await read(.init()) { lines, line in
      if ShownText.of(line.line).lowercased().contains(wanted) { lines.append(line) }
      if lines.count > 2 * count + 1 { lines.removeFirst(count) }
      return true
    }
    page = onNode(page)
    page.lines = page.lines.suffix(count)
    return page
  }

  private func onNode(_ page: Page) -> Page {
    var page = page
    if let node { page.lines.removeAll { $0.nodeID != node } }
    return page
  }

  private func read(_ request: Warren_V1_ServiceLogsRequest, take: Take? = nil) async throws -> Page {
    var pages = [Page](repeating: Page(), count: services.count)
    try await withThrowingTaskGroup(of: (Int, Page).self) { group in
      for (index, service) in services.enumerated() {
        if index >= Self.servicesAtOnce, let (done, page) = try await group.next() { pages[done] = page }
        group.addTask { (index, try await read(request, of: service, take: take)) }
      }
      for try await (done, page) in group { pages[done] = page }
    }
    // The sort is stable, so lines of one time keep their order.
    return Page(lines: pages.flatMap(\.lines).sorted(on: \.time), notes: pages.flatMap(\.notes))
  }

  private func read(_ request: Warren_V1_ServiceLogsRequest, of service: String, take: Take?) async throws -> Page {
    var request = request
    request.service = service
    request.acceptsBatches = true
    return try await client.stream { [request] stub in
      try await stub.serviceLogs(request) { response in
        var page = Page()
        do {
          for try await message in response.messages {
            for line in try message.entries() where !line.taskID.isEmpty {
              guard let take else {
                page.lines.append(line)
                continue
              }
              if !take(&page.lines, line) { return page }
            }
          }
        } catch let error as RPCError where error.code == .unavailable {
          // The manager names a node that is away after the lines of the others.
          page.notes.append(error.message)
        }
        return page
      }
    }
  }
}

extension Warren_V1_LogEntry {
  fileprivate var time: Timestamp { Timestamp(wire: at) }
}
