import Crypto
import FoundationEssentials
import SwiftASN1

extension P256.Signing.PublicKey {
  /// The key's JWK thumbprint (RFC 7638).
  var thumbprint: String {
    func encoded(_ bytes: some Sequence<UInt8>) -> String {
      Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").filter { $0 != "=" }
    }
    let x = encoded(rawRepresentation.prefix(32))
    let y = encoded(rawRepresentation.suffix(32))
    return encoded(SHA256.hash(data: Array(#"{"crv":"P-256","kty":"EC","x":"\#(x)","y":"\#(y)"}"#.utf8)))
  }
}

extension P256.Signing.PrivateKey {
  /// The key in SEC 1 format (RFC 5915), because lego 4 cannot read the PKCS #8 that swift-crypto writes.
  var sec1PEM: String {
    get throws {
      var serializer = DER.Serializer()
      try serializer.appendConstructedNode(identifier: .sequence) {
        try $0.serialize(1)
        try $0.serialize(ASN1OctetString(contentBytes: ArraySlice(rawRepresentation)))
        try $0.serialize(
          ASN1ObjectIdentifier.NamedCurves.secp256r1, explicitlyTaggedWithTagNumber: 0, tagClass: .contextSpecific)
      }
      return PEMDocument(type: "EC PRIVATE KEY", derBytes: serializer.serializedBytes).pemString + "\n"
    }
  }
}
