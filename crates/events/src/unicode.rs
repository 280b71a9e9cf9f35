//! The forms in which people's text is compared, searched and turned into slugs.

use unicode_normalization::UnicodeNormalization;

/// How many bytes of a name a generated slug contains, so that there is space for an ending.
const SLUG_BASE_BYTES_MAX: usize = 80;

/// Returns the composed form (NFC). Keyboards and systems encode `ö` as one character or as two.
pub fn composed(text: &str) -> String {
    text.nfc().collect()
}

/// Returns the decomposed form (NFD), in which earlier builds may have stored a name.
pub fn decomposed(text: &str) -> String {
    text.nfd().collect()
}

/// Returns the form in which two names are the same: composed, in lower case.
pub fn comparable(text: &str) -> String {
    composed(text).to_lowercase()
}

/// Returns the form for searching and sorting: in lower case and without accents. Other scripts keep their letters.
pub fn search_key(text: &str) -> String {
    let mut key = String::with_capacity(text.len());
    set_search_key(&mut key, text);
    key
}

/// Replaces a key with the [`search_key`] of a text, and keeps its memory.
pub fn set_search_key(key: &mut String, text: &str) {
    key.clear();
    if text.is_ascii() {
        key.push_str(text);
        return key.make_ascii_lowercase();
    }
    for letter in text
        .nfd()
        .flat_map(char::to_lowercase)
        .filter(|letter| !('\u{300}'..='\u{36f}').contains(letter))
        .nfc()
    {
        match letter {
            // Latin letters such as `ł`, `ø` and `ß` don't decompose.
            '\u{df}'..='\u{24f}' if letter.is_alphabetic() => key.extend(deunicode::deunicode_char(letter)),
            'ς' => key.push('σ'),
            _ => key.push(letter),
        }
    }
}

/// Transliterates a text of any script to ASCII, in lower case.
pub fn transliterated(text: &str) -> String {
    deunicode::deunicode_with_tofu(&composed(text), "").to_ascii_lowercase().replace('\'', "")
}

/// Returns a name in the letters that a slug may contain. Other characters become hyphens.
pub fn slug_base(name: &str, otherwise: &str) -> String {
    let letters = |text: &str| {
        transliterated(text).trim().replace(|c: char| !c.is_ascii_alphanumeric() && !"_.".contains(c), "-")
    };
    let (own, domain) = name.split_once('@').filter(|(own, _)| !own.is_empty()).unwrap_or((name, ""));
    let own = letters(own);
    // The domain alone would be the same for everyone.
    let own = match own.trim_start_matches(['_', '.', '-']) {
        "" => otherwise,
        own => own,
    };
    let base: String = format!("{own}-{}", letters(domain)).chars().take(SLUG_BASE_BYTES_MAX).collect();
    base.trim_end_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_key_drops_accents_and_keeps_scripts() {
        for (text, key) in [
            ("Müller", "muller"),
            ("Mu\u{308}ller", "muller"),
            ("Łukasz", "lukasz"),
            ("Straße", "strasse"),
            ("İpek", "ipek"),
            ("Νίκος", "νικοσ"),
            ("김준", "김준"),
            ("営業部", "営業部"),
        ] {
            assert_eq!(search_key(text), key);
        }
    }
}
