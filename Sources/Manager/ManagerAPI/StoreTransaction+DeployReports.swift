import ClusterModel
import ClusterStore
import FoundationEssentials
import SwiftProtobuf
import WarrenProto

/// Stores a deploy's report, so that a client that lost the response, for example in a leader change, gets it on retry.
/// The report cannot be recomputed, because it compares the deploy with the state before the deploy.
extension StoreTransaction {
  private static let reportMethod = "DeployReport"
  /// The report's size is limited because every manager holds thousands of request records in memory.
  private static let largestReport = 8 * 1024

  private static func reportID(_ requestID: String) -> String { "\(requestID)/report" }

  /// Stores the report. If it is too large, only the report's `effects` are kept, since they tell the client what to
  /// wait for.
  mutating func remember(deployReport report: Warren_V1_ApplyServicesResponse, requestID: String) throws {
    if requestID.isEmpty { return }
    var bytes: [UInt8] = try report.serializedBytes()
    if bytes.count > Self.largestReport {
      bytes = try Warren_V1_ApplyServicesResponse.with { $0.effects = report.effects }.serializedBytes()
    }
    try remember(Self.reportMethod, requestID: Self.reportID(requestID), object: Data(bytes).base64EncodedString())
  }

  /// Returns the stored report; nil if the deploy was committed without one.
  func deployReport(requestID: String) -> Warren_V1_ApplyServicesResponse? {
    guard let record = view.request(Identifier(Self.reportID(requestID))), record.method == Self.reportMethod,
      let data = Data(base64Encoded: record.objectID)
    else { return nil }
    return try? Warren_V1_ApplyServicesResponse(serializedBytes: [UInt8](data))
  }
}
