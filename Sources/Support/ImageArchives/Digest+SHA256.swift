package import OCI

import struct Crypto.SHA256

extension Digest {
  package init(of content: [UInt8]) { self.init(bytes: SHA256.hash(data: content)) }
}
