package import ArgumentParser

/// An option value that is one of a few fixed words.
package protocol Choice: ExpressibleByArgument, CaseIterable, RawRepresentable, Sendable where RawValue == String {}
