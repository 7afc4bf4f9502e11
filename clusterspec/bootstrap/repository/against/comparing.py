"""Audit a change: suppress pre-existing findings, and add the rules that detect destructive changes.

This implements ``clusterspec decisions --against``.
"""

from collections import Counter
from dataclasses import replace
from pathlib import Path

from clusterspec.bootstrap.repository import baseline, waivers
from clusterspec.bootstrap.repository.against import data_is_kept, fields_can_change, revision
from clusterspec.bootstrap.repository.against.revision import Revision
from clusterspec.bootstrap.repository.audit import Audit
from clusterspec.bootstrap.repository.checking import AuditConfig
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.waivers import Waivers

RULES = (data_is_kept.DECISION, fields_can_change.DECISION)


def read_commit(terms: AuditConfig, commit: Revision, temporary: Path) -> Repository:
    """Export a commit and parse it like a checkout. Its files stay in ``temporary`` for the rules to read."""
    folder = temporary / "earlier"
    names = revision.write(terms.root, commit, folder)
    return read(folder, temporary, terms.kinds, names)


def audit_change(terms: AuditConfig, repository: Repository, before: Repository) -> Audit:
    """Audit the checkout, and waive the findings that the earlier commit also has.

    Both are checked with the current rules, so a rule that the change enables reports no old findings.
    """
    old_audit = replace(terms, waivers=Waivers()).run_audit(before)
    old_findings = Counter(baseline.make_entry(waivers.UNREAD_RULE, unread) for unread in old_audit.unread)
    for slug, rule_result in old_audit.judgements.items():
        results = (*rule_result.findings, *rule_result.unsure, *rule_result.outside)
        old_findings.update(baseline.make_entry(slug, finding) for finding in results if not rule_result.why)
    terms = replace(terms, rules=(*terms.rules, *RULES), waivers=replace(terms.waivers, earlier=old_findings))
    new_audit = terms.run_audit(replace(repository, earlier=before, _once={}))
    # A waiver that has expired in the meantime is not caused by the change.
    preexisting_problems = (
        {problem.object for problem in terms.run_audit(before).problems}
        if _has_same_waivers(repository, before, terms)
        else ()
    )
    return replace(
        new_audit,
        problems=tuple(
            problem for problem in new_audit.problems if problem.object not in preexisting_problems
        ),
    )


def _has_same_waivers(repository: Repository, before: Repository, config: AuditConfig) -> bool:
    files = {waiver.place.file for waiver in config.waivers.waivers}
    return bool(files) and all(
        before.files.read_lossy(file) == repository.files.read_lossy(file) for file in files
    )
