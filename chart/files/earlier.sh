# Only for images before 0.5, which a release may run until its upgrade, or keep with image.tag. Their answers lack the fields that the
# other scripts match. Their sentences can't change any more. No other script may match a sentence of Kumki.

# Prints the lines of "parameter_problems" that belong in "rejected_parameters".
earlier_rejected_parameters() { grep -E "^(postgresql parameter|the server doesn't start with) " || true; }

earlier_backup_check_passed() { # CHECK ANSWER
    local -A texts=([archive]="WAL reaches the repository" [repository]="the repository can be read")
    [[ $2 != *'"check":'* && $2 == *"\"${texts[$1]}\""* ]]
}

# Adds the codes to the lines of "findings".
earlier_finding_codes() { sed -E "/can't check some pg_hba/ s/( \[pooler-hba-rules\])?\$/ [pooler-hba-rules]/"; }

earlier_unknown_keys() { as_member --dry-run 2>&1 | grep -oP 'unknown keys are ignored: \K.*' || true; }
