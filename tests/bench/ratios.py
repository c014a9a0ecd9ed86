"""Compare the rows of two builds, for `scripts/bench --beside=COMMIT`."""
import re

SCALES = {"us": (1e-6, "s"), "ms": (1e-3, "s"), "kB": (1e-3, "MB"), "GB": (1e3, "MB")}


def amounts(figure):
    """The (value, unit) at the start of each part of a figure such as "59 s, 1,800 MB". A range in brackets is left out."""
    found = []
    for part in figure.split(", "):
        if match := re.match(r"(\d[\d,]*(?:\.\d+)?) ?([^\s(]*)", part):
            scale, unit = SCALES.get(match[2], (1, match[2]))
            found.append((float(match[1].replace(",", "")) * scale, unit))
    return found


def ratio(theirs, ours):
    """This tree's amounts divided by the other commit's, as text. Empty if the figures cannot be compared."""
    old, new = amounts(theirs), amounts(ours)
    if [unit for _, unit in old] != [unit for _, unit in new] or any(value == 0 for value, _ in old):
        return ""
    return ", ".join(f"{a / b:.2f}" for (a, _), (b, _) in zip(new, old))


def paired(theirs, ours):
    """Yield (what, their figure, our figure). Rows with equal names are paired in their order."""
    left = list(theirs)
    for what, figure in ours:
        partner = next((row for row in left if row[0] == what), None)
        if partner is not None:
            left.remove(partner)
        yield what, partner[1] if partner else "not measured", figure


def show(table, pairs):
    table.line("")
    table.line("what", "this tree", "other commit", "this tree / other commit")
    for theirs, ours in pairs:
        for what, old, new in paired(theirs, ours):
            table.line(what, new, old, ratio(old, new))
