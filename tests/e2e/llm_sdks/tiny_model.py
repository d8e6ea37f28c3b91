"""Writes a llama model of one layer with random weights: tiny_model.py FILE. It needs the packages gguf and numpy.

The model says noise in printable ASCII, and never stops by itself.
"""

import sys

import gguf
import numpy

WIDTH, HIDDEN = 32, 64
SPECIAL = {"<unk>": gguf.TokenType.UNKNOWN, "<s>": gguf.TokenType.CONTROL, "</s>": gguf.TokenType.CONTROL}
UNSPOKEN = SPECIAL | {f"<0x{byte:02X}>": gguf.TokenType.BYTE for byte in range(256)}
TOKENS = UNSPOKEN | {letter: gguf.TokenType.NORMAL for letter in ["\u2581", *map(chr, range(33, 127))]}


def tensors():
    random = numpy.random.default_rng(0)
    shapes = {"token_embd": (len(TOKENS), WIDTH), "output": (len(TOKENS), WIDTH), "blk.0.ffn_down": (WIDTH, HIDDEN)}
    shapes |= {f"blk.0.ffn_{part}": (HIDDEN, WIDTH) for part in ("gate", "up")}
    shapes |= {f"blk.0.attn_{part}": (WIDTH, WIDTH) for part in ("q", "k", "v", "output")}
    made = {name: random.normal(scale=0.02, size=shape) for name, shape in shapes.items()}
    made |= {name: numpy.ones(WIDTH) for name in ("output_norm", "blk.0.attn_norm", "blk.0.ffn_norm")}
    # Every token has the same first coordinate, so the output's first column is a bias against the unspoken ones.
    made["token_embd"][:, 0] = 1
    made["output"][:, 0] = [-5 if token in UNSPOKEN else 0 for token in TOKENS]
    return made


def write(path):
    model = gguf.GGUFWriter(path, "llama")
    settings = {
        "context_length": 8192,
        "embedding_length": WIDTH,
        "feed_forward_length": HIDDEN,
        "block_count": 1,
        "head_count": 1,
        "head_count_kv": 1,
        "layer_norm_rms_eps": 1e-5,
        "rope_dimension_count": WIDTH,
        "tokenizer_model": "llama",
        "token_list": list(TOKENS),
        "token_types": list(TOKENS.values()),
        "token_scores": [0.0] * len(TOKENS),
        "unk_token_id": 0,
        "bos_token_id": 1,
        "eos_token_id": 2,
    }
    for name, value in settings.items():
        getattr(model, f"add_{name}")(value)
    for name, values in tensors().items():
        model.add_tensor(f"{name}.weight", values.astype(numpy.float32))
    model.write_header_to_file()
    model.write_kv_data_to_file()
    model.write_tensors_to_file()
    model.close()


if __name__ == "__main__":
    write(sys.argv[1])
