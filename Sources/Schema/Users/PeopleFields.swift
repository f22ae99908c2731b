// PeopleFields: field encodings shared by user commands, rows and audit records.
//
// Layouts are stored and replicated: a change requires a new row or command version.

import Wire

extension ByteWriter {
  mutating func shortHash(_ hash: ShortHash) { u128(hash.bits) }

  package mutating func secrets(_ value: PersonSecrets) {
    blob16(value.verifier)
    blob16(value.factor)
    u8(UInt8(clamping: value.codes.count))
    for code in value.codes { shortHash(code) }
    blob16(value.key)
  }

  mutating func proof(_ proof: Proof) {
    u32(proof.version)
    switch proof.factor {
    case .password: u8(0)
    case .step(let step):
      u8(1)
      i64(step)
    case .recovery(let number):
      u8(2)
      u8(number)
    }
  }

  package mutating func policy(_ policy: PeoplePolicy) {
    u8(policy.signUp.rawValue)
    bool(policy.requiresFactor)
    bool(policy.requiresPeople)
    u8(policy.others)
    u16(policy.newAddressHours)
    u16(policy.keepDays)
    u16(policy.auditDays)
    u32(policy.movementsMax)
  }

  package mutating func notice(_ notice: VenueNotice) {
    text(notice.text)
    i64(notice.begins)
    i64(notice.ends)
    bool(notice.stops)
  }

  mutating func auditNote(_ note: AuditNote) {
    u64(note.subject.value)
    text(note.action)
    text(note.details)
    blob16(note.sealed)
  }
}

extension ByteReader {
  mutating func shortHash() throws(WireError) -> ShortHash { ShortHash(bits: try u128()) }

  package mutating func secrets() throws(WireError) -> PersonSecrets {
    let verifier = try blob16(limit: PersonSecrets.verifierMax)
    let factor = try blob16(limit: PersonSecrets.factorMax)
    let count = Int(try u8())
    guard count <= PersonSecrets.codesMax else { throw .invalid("recovery codes") }
    var codes: [ShortHash] = []
    for _ in 0..<count { codes.append(try shortHash()) }
    return PersonSecrets(
      verifier: verifier, factor: factor, codes: codes,
      key: try blob16(limit: PersonSecrets.keyMax))
  }

  mutating func proof() throws(WireError) -> Proof {
    let version = try u32()
    switch try u8() {
    case 0: return Proof(version: version, factor: .password)
    case 1: return Proof(version: version, factor: .step(try i64()))
    case 2: return Proof(version: version, factor: .recovery(try u8()))
    default: throw .invalid("proof")
    }
  }

  mutating func personState() throws(WireError) -> PersonState {
    guard let state = PersonState(rawValue: try u8()) else { throw .invalid("state of a person") }
    return state
  }

  mutating func sessionScope() throws(WireError) -> SessionScope {
    guard let scope = SessionScope(rawValue: try u8()) else { throw .invalid("scope") }
    return scope
  }

  package mutating func policy() throws(WireError) -> PeoplePolicy {
    guard let signUp = PeoplePolicy.SignUp(rawValue: try u8()) else { throw .invalid("sign-up") }
    return PeoplePolicy(
      signUp: signUp, requiresFactor: try bool(), requiresPeople: try bool(), others: try u8(),
      newAddressHours: try u16(), keepDays: try u16(), auditDays: try u16(),
      movementsMax: try u32())
  }

  package mutating func notice() throws(WireError) -> VenueNotice {
    VenueNotice(
      text: try text(limit: VenueNotice.textMax), begins: try i64(), ends: try i64(),
      stops: try bool())
  }

  mutating func auditNote(detailsMax: Int = AuditNote.detailsMax) throws(WireError) -> AuditNote {
    AuditNote(
      subject: PersonID(try u64()), action: try text(limit: AuditNote.actionMax),
      details: try text(limit: detailsMax),
      sealed: try blob16(limit: AuditNote.sealedMax))
  }
}
