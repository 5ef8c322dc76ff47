import ClusterModel
import Logging
import Testing

@testable import Worker

@Suite struct ChallengeResponderTests {
  @Test func answeringAnACMEChallengeRequiresAValidTokenAndAnAccount() async {
    let responder = ChallengeResponder(namespace: { $0 }, logger: Logger(label: "test"))
    let prefix = "/.well-known/acme-challenge/"
    var state = Assignment()
    state.ingress.updated = [.account(thumbprint: "print")]
    await responder.take(state)
    await responder.take(Assignment())
    #expect(await responder.answer(toPath: prefix + "a-B_9") == "a-B_9.print")
    for token in ["", "<b>", "%3Cb", "a/b", "a\n", "é", String(repeating: "a", count: 257)] {
      #expect(await responder.answer(toPath: prefix + token) == nil)
    }
    await responder.take(.complete([]))
    #expect(await responder.answer(toPath: prefix + "a") == nil)
  }
}
