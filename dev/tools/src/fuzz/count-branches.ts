/**
 * Rewrites a module so that it counts how often each of its branches is taken, in the bytes of
 * `globalThis.branchCounts`. With these counts, the search notices when an input reaches new code.
 * The line numbers do not change.
 *
 * It also collects the constants with which the code compares: words and numbers that matter to the
 * format.
 */
import { type AnyNode, type IfStatement, parse } from "acorn";

const COUNTS = "$branches";
const COMPARISONS = new Set(["===", "!==", "==", "!=", "<", "<=", ">", ">="]);
const SEARCHES = new Set(["startsWith", "endsWith", "includes", "indexOf"]);

/** Returns {code, branches, constants}. Constants are strings and numbers. */
export function countBranches(text: string) {
  const rewriting = new Rewriting();
  rewriting.visit(parse(text, { ecmaVersion: "latest", sourceType: "module" }));
  return {
    code: `const ${COUNTS} = globalThis.branchCounts; ${rewriting.applyTo(text)}`,
    branches: rewriting.branches,
    constants: [...rewriting.constants],
  };
}

class Rewriting {
  branches = 0;
  constants = new Set<string | number>();
  private insertions: { at: number; text: string }[] = [];
  private branchKinds = new Map<AnyNode, "statement" | "expression">();

  visit(node: AnyNode) {
    const close = this.open(node);
    for (const value of Object.values(node)) {
      if (Array.isArray(value)) for (const item of value) this.visitIfNode(item);
      else this.visitIfNode(value);
    }
    close?.();
  }

  /** Insertions at the same place keep the order in which they were made. */
  applyTo(text: string) {
    const sorted = this.insertions
      .map((insertion, order) => ({ ...insertion, order }))
      .sort((a, b) => a.at - b.at || a.order - b.order);
    let at = 0;
    const parts = [];
    for (const insertion of sorted) {
      parts.push(text.slice(at, insertion.at), insertion.text);
      at = insertion.at;
    }
    return parts.join("") + text.slice(at);
  }

  private visitIfNode(value: AnyNode | null) {
    if (typeof value?.type !== "string") return;
    if (!this.branchKinds.has(value)) this.visit(value);
    else this.visitBranch(value);
  }

  /**
   * Marks the children that are branches. The returned function is called after the children have
   * been visited.
   */
  private open(node: AnyNode) {
    this.gatherConstants(node);
    switch (node.type) {
      case "FunctionDeclaration":
      case "FunctionExpression":
      case "ArrowFunctionExpression":
        this.branchKinds.set(node.body, node.body.type === "BlockStatement" ? "statement" : "expression");
        return undefined;
      case "ForStatement":
      case "ForInStatement":
      case "ForOfStatement":
      case "WhileStatement":
      case "DoWhileStatement":
      case "CatchClause":
        this.branchKinds.set(node.body, "statement");
        return undefined;
      case "IfStatement":
        return this.openIf(node);
      case "ConditionalExpression":
        this.branchKinds.set(node.consequent, "expression");
        this.branchKinds.set(node.alternate, "expression");
        return undefined;
      case "LogicalExpression":
        this.branchKinds.set(node.right, "expression");
        return undefined;
      case "SwitchCase":
        this.insert(node.consequent[0]?.start ?? node.end, ` ${this.count()};`);
        return undefined;
      default:
        return undefined;
    }
  }

  /** Not entering an `if` is a branch too. */
  private openIf(node: IfStatement) {
    this.branchKinds.set(node.consequent, "statement");
    if (node.alternate) this.branchKinds.set(node.alternate, "statement");
    else return () => this.insert(node.end, ` else ${this.count()};`);
    return undefined;
  }

  private visitBranch(node: AnyNode) {
    const isBlock = node.type === "BlockStatement";
    if (isBlock) this.insert(node.start + 1, `${this.count()};`);
    else
      this.insert(
        node.start,
        this.branchKinds.get(node) === "expression" ? `(${this.count()},` : `{${this.count()};`,
      );
    this.visit(node);
    if (!isBlock) this.insert(node.end, this.branchKinds.get(node) === "expression" ? ")" : "}");
  }

  private insert(at: number, text: string) {
    this.insertions.push({ at, text });
  }

  private count() {
    return `${COUNTS}[${this.branches++}]++`;
  }

  private gatherConstants(node: AnyNode) {
    if (node.type === "BinaryExpression" && COMPARISONS.has(node.operator))
      this.gather(node.left, node.right);
    else if (node.type === "SwitchCase") this.gather(node.test);
    else if (
      node.type === "CallExpression" &&
      node.callee.type === "MemberExpression" &&
      node.callee.property.type === "Identifier" &&
      SEARCHES.has(node.callee.property.name)
    )
      this.gather(...node.arguments);
  }

  private gather(...nodes: (AnyNode | null | undefined)[]) {
    for (const node of nodes) {
      if (node?.type !== "Literal") continue;
      if ((typeof node.value === "string" && node.value !== "") || typeof node.value === "number")
        this.constants.add(node.value);
    }
  }
}
