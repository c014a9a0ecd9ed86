"""Each fault that keys.py must find, beside code that it must accept."""
import unittest

import keys

SHAPES = """
#define NAMED_FIELDS(F) F(TEXT_ID, name)
#define PET_FIELDS(F) NAMED_FIELDS(F) \\
    F(NUMBER, age) F(RECORD_LIST, toys, NAMED)
#define VET_FIELDS(F) F(FLAG, open)
static void mark(int n, const char *key)
{
    json_object_del(o, key);
}
"""


def faults(code):
    return list(keys.check({"shapes.h": SHAPES, "a.c": f"void f(void)\n{{\n{code};\n}}\n"}))


class Keys(unittest.TestCase):
    def test_faults(self):
        for code in ('json_object_get(o, "age")', 'plug_text(g(a, b), c ? PET.name.key : "nmae")', 'mark(1, "age")',
                     'json_pack("{s:s#, s:[{s:s}]}", PET.name.key, "a,", 1, PET.toys.key, "nmae", "b")',
                     'json_unpack(o, "{s?i!}", "aeg", &n)', 'json_pack("{s:b}", PET.age.key, 1)', 'plug_text(o, PET.age.key)',
                     'plug_set(o, PET.age, json_string("1"))', 'plug_set(o, PET.age, plug_share(v, VET.open))',
                     'json_is_false(plug_get(o, PET.age))', 'plug_get(o, PET.age); plug_get_flag(o, VET.open)'):
            self.assertEqual(len(faults(code)), 1, code)

    def test_good_code(self):
        for code in ('json_object_get(by_name, name)', '/* plug_text(o, "a") */', 'json_pack("[s, {s:s+}]", "a", PET.name.key, "b", "c")',
                     'plug_reply(h, x, 200, json_pack("{s:s}", "a", "b"))', 'plug_set(o, PET.name, json_array_get(a, 0))',
                     'json_array_size(plug_get(o, PET.toys)); plug_get(o, NAMED.name); plug_get(v, VET.open)'):
            self.assertEqual(faults(code), [], code)


if __name__ == "__main__":
    unittest.main()
