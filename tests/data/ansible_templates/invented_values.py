"""Invents the variables that a template needs and its repository does not have, from the way in which it uses them."""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from ansible_renderer import NODE, ROLE
from jinja2 import nodes

WORD = "sample"
MISSING = object()
LIST_FILTERS = {"join", "map", "select", "reject", "selectattr", "rejectattr", "sort", "unique", "union", "difference"}
SAME_VALUE_FILTERS = {"default", "d", "list", "mandatory"} | LIST_FILTERS - {"join", "map"}


@dataclass
class Usage:
    """The uses of one value."""

    keys: defaultdict[str, "Usage"] = field(default_factory=lambda: defaultdict(Usage))
    # The items of a list, and the values of a mapping under keys that the template computes.
    item: "Usage | None" = None
    member: "Usage | None" = None
    is_indexed: bool = False
    is_number: bool = False
    is_optional: bool = False

    def as_list(self) -> "Usage":
        self.item = self.item or Usage()
        return self.item

    def as_mapping(self) -> "Usage":
        self.member = self.member or Usage()
        return self.member

    def complete(self, value: Any, with_optional: bool) -> Any:
        """Returns `value` with everything that it lacks."""
        if value is MISSING:
            if self.keys or self.member:
                value = dict.fromkeys([WORD, NODE, ROLE] if self.member else [], MISSING)
            else:
                value = [MISSING, MISSING] if self.item else 3 if self.is_number else WORD
        if isinstance(value, list):
            return [(self.item or Usage()).complete(item, with_optional) for item in value]
        if not isinstance(value, dict):
            return value
        if self.is_indexed:
            value = {WORD: MISSING, **value}
        value = {key: self.member.complete(one, with_optional) if self.member else one for key, one in value.items()}
        for key, usage in self.keys.items():
            if key in value or with_optional or not usage.is_optional:
                value[key] = usage.complete(value.get(key, MISSING), with_optional)
        return value


class UsageFinder:
    """Collects the uses of all variables in `root`."""

    def __init__(self) -> None:
        self.root = Usage()
        self.local = {name: Usage() for name in ("loop", "omit", "vars", "lookup", "range", "namespace", "dict")}

    def visit(self, node: nodes.Node) -> Usage:
        match node:
            case nodes.Name(name=name):
                return self.local.get(name) or self.root.keys[name]
            case nodes.Getattr(node=inner, attr=key) | nodes.Getitem(node=inner, arg=nodes.Const(value=str(key))):
                return self.visit(inner).keys[key]
            case nodes.Getitem(node=inner, arg=nodes.Const()):
                return self.visit(inner).as_list()
            case nodes.Getitem(node=inner, arg=key_node) if not isinstance(key_node, nodes.Slice):
                self.visit(key_node)
                usage = self.visit(inner)
                usage.is_indexed = True
                return usage.as_mapping()
            case nodes.Call(node=nodes.Getattr(node=inner, attr=method)):
                self.visit_all(node.args)
                usage = self.visit(inner)
                return list_pairs(usage) if method in ("items", "keys", "values") else Usage()
            case nodes.Filter(node=nodes.Expr() as inner) | nodes.Test(node=inner):
                return self.visit_filter(node, self.visit(inner))
            case nodes.For():
                item, outer = self.visit(node.iter).as_list(), dict(self.local)
                self.bind(node.target, item)
                self.visit_all([*([node.test] if node.test else []), *node.body, *node.else_])
                self.local = outer
            case nodes.Assign():
                self.bind(node.target, self.visit(node.node))
            case nodes.Compare(ops=[nodes.Operand(op="in" | "notin", expr=container)]):
                self.visit(node.expr)
                self.visit(container).as_list()
            case nodes.Mul() | nodes.Div() | nodes.FloorDiv() | nodes.Sub():
                self.visit(node.left).is_number = self.visit(node.right).is_number = True
            case _:
                self.visit_all(node.iter_child_nodes())
        return Usage()

    def visit_all(self, children: Any) -> list[Usage]:
        return [self.visit(child) for child in children]

    def bind(self, target: nodes.Node, usage: Usage) -> None:
        if isinstance(target, nodes.Name):
            self.local[target.name] = usage
        elif isinstance(target, nodes.Tuple):
            for part, key in zip(target.items, ("key", "value"), strict=False):
                self.bind(part, usage.keys[key])

    def visit_filter(self, node: nodes.Filter | nodes.Test, usage: Usage) -> Usage:
        arguments = self.visit_all(node.args)
        texts = [one.value for one in (*node.args, *(k.value for k in node.kwargs)) if isinstance(one, nodes.Const)]
        usage.is_optional |= node.name in ("default", "d", "defined", "undefined")
        if node.name in ("dict2items", "dictsort"):
            return list_pairs(usage)
        item = usage.as_list() if node.name in LIST_FILTERS else Usage()
        if node.name in ("union", "difference"):
            arguments[0].as_list()
        if node.name == "map" and texts[:1] == ["extract"]:
            item = arguments[1].as_mapping()
            for key in node.args[2].find_all(nodes.Const) if node.args[2:] else []:
                item = item.keys[key.value]
            return Usage(item=item)
        if texts and (node.name in ("selectattr", "rejectattr") or node.name == "map" and not node.args):
            for name in str(texts[0]).split("."):
                item = item.keys[name]
        if node.name == "map":
            return Usage(item=item)
        return usage if node.name in SAME_VALUE_FILTERS else Usage()


def list_pairs(mapping: Usage) -> Usage:
    pair = Usage()
    pair.keys["value"] = mapping.as_mapping()
    return Usage(item=pair)
