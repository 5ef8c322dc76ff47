import ClusterModel
import Testing

@testable import WarrenAPI

@Suite struct SocketDiagnosisTests {
  @Test func aUserOutsideTheSocketsGroupIsToldHowToJoinIt() {
    let error = SocketDiagnosis.forbidden.error(on: "/run/warren/warren.sock", cause: CancellationError())
    #expect(error.code == .permissionDenied)
    #expect(error.message.contains("'sudo usermod -aG warren $USER' and log in again"))
  }
}
