import Conditions
import Testing

@testable import NodeDaemon

@Suite struct MailSenderTests {
  @Test(arguments: [
    ("smtp://localhost", false), ("smtp://127.0.0.1:25", false), ("smtps://[::1]:465", false),
    ("smtp://me:secret@localhost", true), ("smtp://localhost.example.com", true), ("smtp://192.0.2.1", true),
    ("smtp://127.0.0.1.example.com", true),
  ]) func theSMTPCertificateIsVerifiedUnlessTheServerIsLocalAndNeedsNoLogin(server: String, isVerified: Bool) throws {
    let url = try AlertURL("\(server)?from=w@example.com&to=me@example.com")
    #expect(MailSender(server: url.target, mail: try #require(url.mail)).verifiesCertificate == isVerified)
  }
}
