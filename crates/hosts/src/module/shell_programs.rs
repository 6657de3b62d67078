//! The programs that a command for sh names.

/// Words of sh that are followed by a program.
const OPENING_WORDS: [&str; 9] = ["!", "{", "if", "then", "elif", "else", "while", "until", "do"];

/// Programs whose first argument is a program, too.
const WRAPPERS: [&str; 6] = ["command", "env", "exec", "nice", "nohup", "timeout"];

/// Returns the first word of each simple command, if it is a plain name, a path or a variable. They need no quotes.
pub fn list_programs(command: &str) -> Vec<String> {
    let is_before_program = |word: &String| {
        OPENING_WORDS.contains(&word.as_str()) || is_wrapper(word) || word.starts_with('-') || word.contains('=')
    };
    let programs = split_commands(command)
        .into_iter()
        .filter_map(|words| words.into_iter().find(|word| !word.is_empty() && !is_before_program(word)));
    programs.filter(|word| is_plain_word(word)).collect()
}

pub fn is_plain_word(word: &str) -> bool {
    word.chars().all(|c| c.is_ascii_alphanumeric() || "_-+./~$".contains(c))
}

/// True for a program that starts another one, and for the duration that it may take first.
pub fn is_wrapper(word: &str) -> bool {
    WRAPPERS.contains(&word) || word.trim_end_matches(['s', 'm']).parse::<f64>().is_ok()
}

/// The words of each simple command, without their quotes.
fn split_commands(text: &str) -> Vec<Vec<String>> {
    let (mut commands, mut words, mut word) = (Vec::new(), Vec::new(), String::new());
    let (mut quote, mut chars) = (None, text.chars());
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(open), _) if c == open => quote = None,
            (None | Some('"'), '\\') => word.extend(chars.next().filter(|next| *next != '\n')),
            (None, '"' | '\'') => quote = Some(c),
            (None, ' ' | '\t' | ')') => words.push(std::mem::take(&mut word)),
            (None, '&') if word.ends_with(['<', '>']) => word.push(c),
            (None, '\n' | ';' | '|' | '&' | '(') => {
                words.push(std::mem::take(&mut word));
                commands.push(std::mem::take(&mut words));
            }
            _ => word.push(c),
        }
    }
    words.push(word);
    commands.push(words);
    commands
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_in_the_place_of_a_program_are_listed() {
        for (command, wanted) in [
            ("app --version 2>&1 | head -n 1", "app head"),
            ("cd /opt && LANG=C ./app; \"$HOME/bin/x\" y", "cd ./app $HOME/bin/x"),
            ("timeout 5s env -i A=b app \\\n  more", "app"),
            ("awk '{a; b}' \"c | d\" $(which e) f", "awk which"),
            ("if one; then two; fi", "one two fi"),
            ("'a b' c; `d`", ""),
        ] {
            assert_eq!(list_programs(command).join(" "), wanted, "{command}");
        }
    }
}
