//! What a script on a node tells suil with `suil_answer`, apart from its exit status.

use crate::resource::Fields;
use crate::resource::fact::take_answer_records;
use suil_base::core::Mask;

/// The fields `text` and `subject` are shown to people, and are masked. Other fields are not, so that no secret can change a verdict.
#[derive(Clone, PartialEq, Eq, Debug, Fields)]
pub enum ScriptAnswer {
    /// A rollback has brought all files back.
    #[field(answer = "restored")]
    Restored,
    /// A rollback has stopped a unit that did not run before.
    #[field(answer = "stopped")]
    UnitStopped { unit: String },
    /// A rollback has made a unit read its earlier files again.
    #[field(answer = "told")]
    UnitRestarted { unit: String },

    /// The journal could not keep the run.
    #[field(answer = "journal_full")]
    JournalFull,
    /// The node's list lacks what the run has created.
    #[field(answer = "unlisted")]
    ListNotStored,
    #[field(answer = "forgotten")]
    ChecksNotStored,

    /// A guard has ended the operation, for this reason.
    #[field(answer = "no_longer_needed")]
    NoLongerNeeded { text: String },
    /// A guard could not tell whether its command is needed, so the command was not run.
    #[field(answer = "guard_unsure")]
    GuardUnsure,
    /// The mark differs after each start of the machine.
    #[field(answer = "boot")]
    Boot { mark: String },
    /// The files of sshd refuse the user of the session, and admit the user of the data.
    #[field(answer = "admits_usual_user")]
    AdmitsUsualUser,
    #[field(answer = "admits_nobody")]
    AdmitsNobody,
    /// No login would work after a boot, for this reason.
    #[field(answer = "locked_out")]
    LockedOut { text: String },

    /// A result of the health check with this number. `word` and `text` are its start and its rest, as in `fails` and ` no answer`.
    #[field(answer = "health")]
    Health { check: u64, subject: String, word: String, text: String },
    /// The units and their ports, for `RunningServices::parse`.
    #[field(answer = "services")]
    Services { listing: String },
    /// This firewall does not open the port in `text`.
    #[field(answer = "hidden_port")]
    HiddenPort { firewall: String, text: String },
    /// systemd has not started this unit, because the condition in `text` is not met.
    #[field(answer = "service_skipped")]
    ServiceSkipped { unit: String, text: String },
    /// This unit has stopped, and `text` is the end of its log.
    #[field(answer = "service_ended")]
    ServiceEnded { unit: String, text: Vec<String> },

    /// The file that this operation rewrites is as its package has installed it.
    #[field(answer = "packaged_file")]
    PackagedFile { operation: u64 },
    /// What the question with this number has printed.
    #[field(answer = "obstacle")]
    Obstacle { number: u64, text: Vec<String> },
    /// The members of this group get these rights.
    #[field(answer = "group_rights")]
    GroupRights { group: String, text: String },
    /// The number of this new user owns this path already.
    #[field(answer = "inherited_file")]
    InheritedFile { user: String, text: String },
}

impl ScriptAnswer {
    /// Removes the answers from the output of a script. An invalid one counts as not given.
    pub(super) fn take_from(stdout: &mut Vec<u8>, mask: &Mask) -> Vec<ScriptAnswer> {
        let mut records = take_answer_records(stdout);
        for fields in &mut records {
            for name in ["text", "subject"] {
                if let Some(text) = fields.text(name) {
                    fields.set(name, mask.apply(&text));
                }
            }
        }
        records.iter().filter_map(|fields| ScriptAnswer::parse(fields).ok()).collect()
    }
}
