"""Prints what the readers of the Hugging Face hub and of Markdown find in a card."""

import json
import sys

from huggingface_hub import ModelCard
from markdown_it import MarkdownIt

card = ModelCard.load(sys.argv[1])
data = card.data
tokens = MarkdownIt("commonmark").enable("table").parse(card.text.partition("## Classes")[2].partition("\n## ")[0])
rows = [tokens[i + 2].children for i, token in enumerate(tokens) if token.type == "tr_open" and tokens[i + 1].type == "td_open"]
found = {
    "keys": [data.library_name, data.pipeline_tag, data.license, data.license_name, data.model_id, *data.base_model],
    "classes": data.classes,
    "metrics": {result.metric_type: result.metric_value for result in data.eval_results},
    "cells": [[f"{part.type} {part.content}" for part in row] for row in rows],
}
json.dump(found, sys.stdout)
