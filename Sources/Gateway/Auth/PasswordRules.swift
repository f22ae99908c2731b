// PasswordRules: requires passwords to be long and not commonly used.
//
// There are no composition rules and no expiry (NIST SP 800-63B).
// Not here: storage (Password).

import Schema
import Wire

/// The rules for new passwords.
public enum PasswordRules {
  /// The minimum length in characters.
  public static let shortest = (customer: 12, operator: 15)
  public static let bytesMax = 256
  private static let distinctCharactersMin = 5
  /// The minimum number of unpredictable digits and symbols that must be added to a common word.
  private static let choicesMin = 8

  /// A rule that a password breaks, with its limit.
  public enum Violation: Hashable, Sendable {
    case short(Int)
    case long(Int)
    case uniform(Int)
    case name, common, pattern
  }

  /// Returns the first rule that the password breaks, or `nil` if it is acceptable.
  public static func violation(
    to password: String, of name: LoginName?, isOperator: Bool = false
  ) -> Violation? {
    let least = isOperator ? shortest.operator : shortest.customer
    if password.count < least { return .short(least) }
    if password.utf8.count > bytesMax { return .long(bytesMax) }
    let plain = password.lowercased()
    if Set(plain).count < distinctCharactersMin { return .uniform(distinctCharactersMin) }
    if let name, contains(plain, name) { return .name }
    if isCommon(Array(plain.utf8)) { return .common }
    return isPredictable(repeatedUnit(of: Array(plain.utf8))) ? .pattern : nil
  }

  /// Returns whether the text is only a few digits and symbols, alone or around a common word or password.
  private static func isPredictable(_ text: [UInt8]) -> Bool {
    let isAddition: (UInt8) -> Bool = { $0 < 0x80 && !(0x61...0x7A).contains($0) }
    let (leading, trailing) = (
      text.prefix(while: isAddition).count, text.reversed().prefix(while: isAddition).count
    )
    if leading == text.count { return choices(in: text[...]) < choicesMin }
    // A digit or symbol next to the word may also stand for one of its letters.
    for start in max(0, leading - 2)...leading {
      for end in (text.count - trailing)...min(text.count, text.count - trailing + 2)
      where choices(in: text[..<start]) + choices(in: text[end...]) < choicesMin {
        let word = Array(text[start..<end])
        if CommonWords.contains(repeatedUnit(of: word)) || isCommon(word) { return true }
      }
    }
    return false
  }

  /// Counts the characters that neither repeat nor continue the previous one: `123456!!` has two.
  private static func choices(in text: ArraySlice<UInt8>) -> Int {
    min(text.count, 1) + zip(text, text.dropFirst()).count { abs(Int($0) - Int($1)) > 1 }
  }

  /// Returns the shortest text of which `text` is a whole number of repetitions.
  private static func repeatedUnit(of text: [UInt8]) -> [UInt8] {
    let length = (1...max(1, text.count)).first {
      text.count.isMultiple(of: $0) && text.dropFirst($0).elementsEqual(text.dropLast($0))
    }
    return Array(text.prefix(length ?? text.count))
  }

  /// Checks only the local part of an email address. Names under four characters are ignored,
  /// because they occur in many words.
  private static func contains(_ password: String, _ name: LoginName) -> Bool {
    let own = name.text.prefix { $0 != "@" }
    return own.count >= 4 && password.contains(own)
  }

  private static func isCommon(_ password: [UInt8]) -> Bool {
    let mark = SHA256.of(password).prefix(4).reduce(0 as UInt32) { $0 << 8 | UInt32($1) }
    return common.contains(mark)
  }

  /// The first four bytes of the SHA-256 of each lower-case password: the long entries in zxcvbn's
  /// list (MIT), and keyboard sequences.
  private static let common: Set<UInt32> = [
    0x0025_f757, 0x0054_a7de, 0x00a6_b72d, 0x00cf_e46d, 0x0150_00f4, 0x01f7_1c9a, 0x024b_4c2f,
    0x02f5_1482,
    0x032c_c11f, 0x0495_9fa8, 0x04cc_c674, 0x0519_25d0, 0x0534_1415, 0x0596_0492, 0x05bb_432a,
    0x0625_e5bf,
    0x0647_f4b0, 0x07f5_3162, 0x097c_b6c3, 0x0993_8f91, 0x09fb_a794, 0x0a67_248b, 0x0d6f_fddb,
    0x0da0_b943,
    0x0de0_5e45, 0x1486_4a6a, 0x14bb_e3f7, 0x1503_4343, 0x1668_c11f, 0x16e5_39e8, 0x1741_7ebf,
    0x174c_b751,
    0x185e_fd4c, 0x18bf_6edc, 0x1948_28bd, 0x1a68_42ff, 0x1a6b_d4d9, 0x1b01_e30a, 0x1b73_3e30,
    0x1c31_2dd6,
    0x1c69_9d06, 0x1ed8_9d70, 0x1f45_4e8c, 0x20e7_c2e8, 0x23ce_07fe, 0x243d_023c, 0x2479_6ed3,
    0x2566_a18c,
    0x2671_f872, 0x27ee_cf97, 0x2889_f546, 0x2929_e22f, 0x2943_a567, 0x2b0a_8c23, 0x2cb3_809e,
    0x2d54_3bbc,
    0x2d8a_4132, 0x2e2b_24f8, 0x3000_5f56, 0x319b_ae28, 0x31f6_1e77, 0x33d7_3e23, 0x343c_791d,
    0x35b6_d0aa,
    0x35f9_1566, 0x3627_9996, 0x36aa_15a8, 0x3700_adf1, 0x37e7_2d54, 0x38b8_7b10, 0x395f_2910,
    0x3a4e_4047,
    0x3a57_45a0, 0x3b4d_a2e2, 0x3ea4_56b4, 0x3f5c_0b5f, 0x3f90_0687, 0x40f5_98cc, 0x4194_d170,
    0x4346_ff92,
    0x4379_b1d2, 0x4390_8748, 0x45c8_6bff, 0x46a2_81cd, 0x481e_c310, 0x4891_f856, 0x4ac1_f5ae,
    0x4c2d_3d36,
    0x4c73_d6c7, 0x50bf_ee49, 0x50f4_8097, 0x53a6_0c94, 0x58ba_a3c5, 0x58c6_b1d3, 0x58f9_740b,
    0x59e2_0f69,
    0x5bd7_adb0, 0x5bdd_517e, 0x5ce9_ab10, 0x5d5a_70a2, 0x5e4f_f8eb, 0x5e61_0e6b, 0x5e92_86da,
    0x5f32_b718,
    0x5f3b_3b61, 0x5f50_dd72, 0x5ffe_d2e1, 0x606b_e4be, 0x6170_34c2, 0x6265_db0c, 0x62d9_b56b,
    0x64a8_136b,
    0x65bc_867f, 0x6678_d43e, 0x66f1_fa83, 0x67d7_10a5, 0x6ad6_65a0, 0x6ae2_1716, 0x6b84_199f,
    0x6c5f_285a,
    0x6eed_fb96, 0x70e4_48ef, 0x715a_9749, 0x716f_9ff9, 0x7179_b0b3, 0x7347_6e38, 0x7398_cf10,
    0x7430_5616,
    0x765a_d9f4, 0x772f_0fe1, 0x775b_9c20, 0x780b_10cf, 0x789b_99e9, 0x7a48_3533, 0x7c36_c5b0,
    0x7dca_c91a,
    0x7fd0_6f0e, 0x8174_a05d, 0x81d0_6fe9, 0x8206_d22f, 0x82ba_701b, 0x8370_3549, 0x845b_a5e4,
    0x8461_5b1a,
    0x84eb_c1ba, 0x8768_ced2, 0x87d9_7d15, 0x8907_a499, 0x8935_2621, 0x89b0_0a2e, 0x8ae9_02dd,
    0x8bf4_dec5,
    0x8c5c_ae7c, 0x8c6e_96f7, 0x8df9_5026, 0x9015_b350, 0x9077_d1af, 0x909c_de4a, 0x925b_13a7,
    0x9457_299b,
    0x9531_24f5, 0x95b3_af30, 0x95ce_70d9, 0x9c8f_5a4a, 0x9edd_7412, 0xa036_4755, 0xa245_6ff0,
    0xa3fa_51f0,
    0xa4dd_5658, 0xa603_974a, 0xa627_af49, 0xa68b_f3b2, 0xa6e1_8046, 0xa762_56b6, 0xa8a3_c7aa,
    0xa8dd_4278,
    0xa91f_0cc2, 0xa9a9_5a63, 0xab8b_9e02, 0xacf4_5488, 0xae5d_eb86, 0xaf57_f9a2, 0xb01e_b000,
    0xb025_6f0e,
    0xb108_fdf8, 0xb10e_6427, 0xb28c_22cd, 0xb2c3_7ed1, 0xb382_8225, 0xb4c4_d8d1, 0xb51d_7bea,
    0xb6b9_0102,
    0xb836_be35, 0xb9c9_5064, 0xbc5b_3fe3, 0xbca2_b41a, 0xbea7_f088, 0xc2bc_829f, 0xc451_bc71,
    0xc534_a49f,
    0xc655_8d2c, 0xc686_89b3, 0xc6b3_e510, 0xc7e4_0225, 0xc820_79ec, 0xc85f_67ba, 0xc8ad_e45e,
    0xc8c3_8b9c,
    0xc903_4e49, 0xc912_86e1, 0xcab1_8e5c, 0xcacf_d524, 0xcb5e_0fac, 0xcb79_b02b, 0xcbe6_beb2,
    0xcbea_4397,
    0xcc57_129a, 0xce64_2872, 0xd174_6e1c, 0xd25b_1b53, 0xd524_75ba, 0xd682_ed4c, 0xd84a_9a6b,
    0xd86c_8651,
    0xd8aa_fc4b, 0xd8ae_cc65, 0xdb7a_d950, 0xdbdc_f01b, 0xdc9a_1a96, 0xdca2_1ba9, 0xde62_78ab,
    0xe000_f40f,
    0xe12b_82d1, 0xe168_897b, 0xe400_5e2c, 0xe49a_3321, 0xe638_1801, 0xe714_ccb2, 0xe773_bb5d,
    0xe8f1_ad2b,
    0xe9a2_f4d0, 0xe9fe_2cda, 0xeb99_92e0, 0xebfd_bb71, 0xecef_7b1e, 0xed0d_1533, 0xeee9_c6e1,
    0xeefa_1c7e,
    0xef52_ace0, 0xf1ba_afb7, 0xf1fa_5d6c, 0xf384_c0e4, 0xf39d_ac6c, 0xf3c8_8012, 0xf3ea_c56e,
    0xf587_d4d5,
    0xf5c9_316b, 0xf5f1_ce8f, 0xf644_b3d0, 0xf7bc_d2d4, 0xf815_ae61, 0xf941_f557, 0xf952_b74b,
    0xfa6e_5e5a,
    0xff10_304f,
  ]
}
