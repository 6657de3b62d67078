//! Ctrl-D as the end of an answer. dialoguer takes it for an ordinary character, so its echo is made to fail.

use std::io::{self, ErrorKind, Write, stderr};
use std::os::fd::{AsRawFd, RawFd};

/// stderr, on which the echo of Ctrl-D is [`ErrorKind::UnexpectedEof`].
#[derive(Debug)]
pub struct AnswerEcho;

impl Write for AnswerEcho {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match bytes {
            // Linux turns a Ctrl-D that was typed before the question into a zero.
            [0 | 4] => stderr().write_all(b"\n").and(Err(ErrorKind::UnexpectedEof.into())),
            _ => stderr().write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        stderr().flush()
    }
}

impl AsRawFd for AnswerEcho {
    fn as_raw_fd(&self) -> RawFd {
        stderr().as_raw_fd()
    }
}
