//! Attributes and fields of facts that are one of a few words.

/// An enum of words. With `#[derive(Choice)]`, a word is the name of its variant in snake case, or what `#[choice(word = "…")]` says.
pub trait Choice: Copy + 'static {
    const ALL: &'static [Self];
    const WORDS: &'static [&'static str];

    fn word(self) -> &'static str;

    fn from_word(word: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|choice| choice.word() == word)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, suil_macros::Choice)]
pub enum Ensure {
    Present,
    Absent,
}

impl Ensure {
    pub fn is_present(self) -> bool {
        self == Ensure::Present
    }

    pub fn is_absent(self) -> bool {
        self == Ensure::Absent
    }
}
