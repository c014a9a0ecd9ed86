"""Small mechanical changes of a C file that clang-format has formatted: a deleted statement, a negated condition, a swapped operator, a changed constant."""
import collections
import re

# The name has no line number, so an edit elsewhere in the file does not change it.
Mutation = collections.namedtuple("Mutation", "name source")

COMMENT_OR_TEXT = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.S)
FUNCTION = re.compile(r"(\w+)\([^(){};]*\)\n\{\n(.*?)^\}$", re.S | re.M)
STATEMENT = re.compile(r"(?<=[;{}:])\s*\n *((?:[^;{}]|(?<=\w\))\{[^;]*?\})+;)")
DECLARATION_OR_CONTROL = re.compile(r"\w+ [\w*]|(for|if|while|switch) |default:|\(void\)\w+;")
# No rule is about memory. Sanitizers find leaks.
FREES = re.compile(r"(free|json_decref|mu_buf_release)\(|mu_text_set\(.*, NULL\);")
SWAPS = {"==": "!=", "!=": "==", "<": "<=", "<=": "<", ">": ">=", ">=": ">", "&&": "||", "||": "&&"}
CONSTANTS = {"true": "false", "false": "true", "1": "0"}


def closing_parenthesis(code, at):
    depth = 1
    while depth > 0:
        depth += {"(": 1, ")": -1}.get(code[at], 0)
        at += 1
    return at - 1


def edits(source, code, begin, end):
    """Yield (from, to, new text) for the body of a function. `code` is the source without comments and strings."""
    for match in STATEMENT.finditer(code, begin - 2, end):
        if not DECLARATION_OR_CONTROL.match(match[1]) and not FREES.match(match[1]):
            yield *match.span(1), ";"
    for match in re.compile(r"\b(if|while) \(").finditer(code, begin, end):
        last = closing_parenthesis(code, match.end())
        yield match.end(), last, f"!({source[match.end():last]})"
    for match in re.compile(r"(?<= )([=!<>]=|[<>]|&&|\|\|)(?=\s)").finditer(code, begin, end):
        yield *match.span(), SWAPS[match[0]]
    for match in re.compile(r"\b(true|false|\d+)\b").finditer(code, begin, end):
        yield *match.span(), CONSTANTS.get(match[0]) or str(int(match[0]) + 1)
    for match in re.compile(r"\bMU_E_\w+|-E[A-Z0-9]+\b").finditer(code, begin, end):
        yield *match.span(), "-EIO"


def mutations(source):
    """Yield all mutations. A name is the function and the changed line, such as `step: if (now [< => <=] end) {`."""
    code = COMMENT_OR_TEXT.sub(lambda match: re.sub(r"[^\n]", " " if match[0][0] == "/" else "_", match[0]), source)
    seen = collections.Counter()
    for function in FUNCTION.finditer(code):
        for begin, end, new in edits(source, code, *function.span(2)):
            before, after = source[source.rfind("\n", 0, begin) + 1:begin], source[end:end + len(code[end:code.find("\n", end)].rstrip())]
            change = "[deleted] " + source[begin:end] if new == ";" else f"[negated] {source[begin:end]}" if new.startswith("!(") else f"[{source[begin:end]} => {new}]"
            name = " ".join(f"{function[1]}: {before}{change}{after}".split())
            seen[name] += 1
            yield Mutation(name if seen[name] == 1 else f"{name} #{seen[name]}", source[:begin] + new + source[end:])
