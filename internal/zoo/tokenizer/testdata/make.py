"""Writes the files of this folder: small tokenizers, texts, and the ids that transformers gives them.

    $(.ci/peers) -m pip install --target /tmp/extra sentencepiece==0.2.3
    PYTHONPATH=/tmp/extra $(.ci/peers) internal/zoo/tokenizer/testdata/make.py

With COUNT OUT MODEL... it writes COUNT texts and the ids of these models to OUT, for `go test -run Ids ./internal/zoo/tokenizer -args -cases OUT`.
"""

import io
import json
import random
import sys
import tempfile
from collections import Counter
from itertools import pairwise
from pathlib import Path

import sentencepiece
from tokenizers.pre_tokenizers import ByteLevel
from transformers import AutoTokenizer, CLIPTokenizer

HERE = Path(__file__).parent
HUB = "google/siglip-base-patch16-224"
WORDS = (
    "a photo of the red fox cat dog cats dogs maine coon glass paper bottle green apple orange juice it's we're I'll don't 2024 3.14 0000 aaaaa "
    "café naïve Ångström straße İstanbul ışık ΟΔΟΣ Σοφός кошка Собака 猫 東京 ねこ ｶﾞｯﾁ 고양이 قطة חתול बिल्ली แมว"
).split()
ODD = [
    *"!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~“”‘’–—…¿«。，",
    *" \t\n\r\x00\x0b\x1c\x1f\x7f\x85\xa0\xad\u2003\u200b\u200d\u2028\u2581\u3000\ufeff\ufffd",
    *"\u0301\u0308\u0323\u0327\u0345ﬁＡ①²½™ǅẞΣ",
    *["e\u0301", "A\u030a", "\u1100\u1161\u11a8", "🦊", "👍🏽", "👨‍👩‍👧", "🇩🇪", "❤️", "  "],
    *["</s>", "<unk>", "<pad>", "</w>", "<0x41>", "<|endoftext|>", "<|startoftext|>", "<|ENDOFTEXT|>"],
]
RULES = {"\u2581": " ", "\u200b": " ", "\x7f": "", "ﬁ": "fi", "ａ": "a", "e\u0301": "é", "ｶ": "カ", "ｶﾞ": "ガ", "…": "...", "™": "TM"}


def texts(count: int) -> list[str]:
    draw = random.Random(1)

    def part() -> str:
        kind = draw.random()
        if kind < 0.5:
            return draw.choice([str, str, str.upper, str.title])(draw.choice(WORDS)) + draw.choice(["", " ", " "])
        return draw.choice(ODD) if kind < 0.9 else chr(draw.randrange(draw.choice([0x250, 0x3400, 0xD7A4])))

    fixed = ["", " ", "a photo of a cat.", "</s>", "cat</s>", "black/white <dog>"]
    return fixed + ["".join(part() for _ in range(draw.randint(1, 8))) for _ in range(count - len(fixed))]


def write(path: Path, value: object) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps(value, separators=(",", ":")) + "\n")


def siglip(name: str, size: int, byte_fallback: bool) -> None:
    def points(text: str) -> str:
        return " ".join(f"{ord(c):X}" for c in text)

    draw, model = random.Random(2), io.BytesIO()
    lines = [" ".join("".join(draw.choices(WORDS, k=draw.randint(1, 2))) for _ in range(5)).lower() + " < >" for _ in range(300)]
    with tempfile.TemporaryDirectory() as folder:
        rules = Path(folder) / "rules.tsv"
        rules.write_text("".join(f"{points(a)}\t{points(b)}\n" for a, b in RULES.items()))
        sentencepiece.SentencePieceTrainer.train(
            sentence_iterator=iter(lines), model_writer=model, vocab_size=size, byte_fallback=byte_fallback, normalization_rule_tsv=str(rules),
            pad_id=0, eos_id=1, unk_id=2, bos_id=-1, num_threads=1, minloglevel=2,
        )  # fmt: skip
    write(HERE / name / "tokenizer_config.json", {"tokenizer_class": "SiglipTokenizer"})
    (HERE / name / "spiece.model").write_bytes(model.getvalue())


def clip() -> None:
    """The same vocabulary in today's files, and in those of the first repositories."""
    symbols = ByteLevel(add_prefix_space=False, use_regex=False)
    words = [list(symbols.pre_tokenize_str(word.lower())[0][0]) for word in WORDS]
    words, merges = [[*word[:-1], word[-1] + "</w>"] for word in words], []
    for _ in range(150):
        left, right = Counter(pair for word in words for pair in pairwise(word)).most_common(1)[0][0]
        merges.append((left, right))
        words = ["".join(f" {s} " for s in word).replace(f" {left}  {right} ", f" {left}{right} ").split() for word in words]
    alphabet = sorted(ByteLevel.alphabet())
    tokens = [*alphabet, *(c + "</w>" for c in alphabet), *dict.fromkeys(a + b for a, b in merges), "<|startoftext|>", "<|endoftext|>"]
    vocab = {token: i for i, token in enumerate(tokens)}
    CLIPTokenizer(vocab, merges).save_pretrained(HERE / "clip")
    write(HERE / "clip/tokenizer.json", json.loads((HERE / "clip/tokenizer.json").read_text()))
    old = HERE / "clip-old"
    write(old / "vocab.json", vocab)
    write(old / "tokenizer_config.json", {"tokenizer_class": "CLIPTokenizer"})
    end = {"content": "<|endoftext|>", "normalized": True, "lstrip": False, "rstrip": False, "single_word": False}
    write(old / "special_tokens_map.json", {"eos_token": end, "unk_token": end, "pad_token": "!"})
    (old / "merges.txt").write_text("#version: 0.2\n" + "".join(f"{a} {b}\n" for a, b in merges))


def cases(out: Path, count: int, models: list[str], root: Path) -> None:
    answers = {}
    for name in models:
        tokenizer = AutoTokenizer.from_pretrained(name if name == HUB else root / name)
        answers[name] = {"pad": tokenizer.pad_token_id, "ids": [tokenizer(text)["input_ids"] for text in texts(count)]}
    write(out, {"texts": texts(count), "models": answers})


if len(sys.argv) > 1:
    cases(Path(sys.argv[2]), int(sys.argv[1]), sys.argv[3:], HERE)
else:
    siglip("siglip", 420, byte_fallback=True)
    siglip("siglip-unknown", 160, byte_fallback=False)
    clip()
    cases(HERE / "cases.json", 150, ["siglip", "siglip-unknown", "clip", "clip-old"], HERE)
    cases(HERE / "hub.json", 150, [HUB], HERE)
