package org.questdbsf.statement;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;

/**
 * A user's statement, checked so that the server runs all of it or nothing.
 *
 * <p>QuestDB silently ignores whatever follows BEGIN or SET, and whatever follows a comment that is
 * never closed. It also takes an apostrophe in a comment for a quote, and then skips the SQL up to
 * the next one. So several statements are rejected here, and comments are sent as blanks, which
 * keeps the positions in the server's errors right.
 */
final class StatementText {
  private static final Pattern HINT = Pattern.compile("/\\*\\+[^'\"`*/;]*+\\*/");
  private static final Pattern LINE_END = Pattern.compile("\\r\\n?|\\n");

  /** Is searched in the whole text, so that a misspelled statement matches too. */
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i)\\b(create|alter)\\s++(user|service)\\b|\\bwith\\s++password\\b|password\\W{0,9}'");

  private static final Set<String> TRANSACTIONS = Set.of("begin", "commit", "rollback");
  private static final Set<String> QUERIES = Set.of("select", "with", "show", "explain");

  /** Clauses of ALTER that bypass the WAL, or that are meant for a suspended table. */
  private static final Pattern UNLOGGED = Pattern.compile("(suspend|force|rebase|set type)\\b");

  private static final int CONTEXT = 40;

  private record Token(String text, String unquoted, int depth, int at) {
    String word() {
      return text.toLowerCase(Locale.ROOT);
    }
  }

  /** The whole input, which may have other statements. Places count from its start. */
  private final String input;

  private final int start;
  private final String text;
  private final List<Token> tokens = new ArrayList<>();
  private final StringBuilder sent = new StringBuilder();

  /**
   * Checks a statement.
   *
   * @throws SfException CONFIG_INVALID_VALUE
   */
  StatementText(String text) {
    this(text, 0, true);
  }

  /** Takes the statement that begins at {@code start}, with the blanks and comments after it. */
  private StatementText(String input, int start, boolean alone) {
    this.input = input;
    this.start = start;
    this.text = input.substring(start, scan(alone));
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw invalid("the statement is not valid Unicode. Check its encoding");
    }
    if (tokens.isEmpty()) {
      throw invalid("the statement is empty. Pass one SQL statement");
    }
    if (TRANSACTIONS.contains(tokens.get(0).word())) {
      throw invalid(
          "BEGIN, COMMIT and ROLLBACK have no effect, because each statement commits by itself."
              + " Remove the statement"
              + (text.length() < input.length() ? " at " + placeInInput(firstWord()) : ""));
    }
  }

  /**
   * Splits a file into its statements, and checks them all.
   *
   * @throws SfException CONFIG_INVALID_VALUE
   */
  static List<StatementText> allOf(String input) {
    List<StatementText> all = new ArrayList<>();
    int at = 0;
    do {
      all.add(new StatementText(input, at, false));
      at += all.get(all.size() - 1).text.length();
    } while (at < input.length());
    return all;
  }

  /** The line of each of {@link #allOf}'s statements, from 1. */
  static List<Integer> lines(List<StatementText> all) {
    List<Integer> lines = new ArrayList<>();
    int line = 1;
    int counted = 0;
    for (StatementText one : all) {
      line += (int) LINE_END.matcher(one.input).region(counted, one.firstWord()).results().count();
      counted = one.firstWord();
      lines.add(line);
    }
    return lines;
  }

  private int firstWord() {
    return tokens.get(0).at;
  }

  /** Returns the index at which the next statement begins, or the input ends. */
  private int scan(boolean alone) {
    boolean ended = false;
    int depth = 0;
    for (int at = start; at < input.length(); ) {
      SqlToken token = SqlLexer.USER.tokenAt(input, at);
      if (ended && token.isCode() && !token.is(";")) {
        if (alone) {
          throw invalid(
              "a second statement begins at %s. Run one statement at a time"
                  .formatted(placeInInput(at)));
        }
        return at;
      }
      if (token.isUnclosed()) {
        throw invalid(
            "the %s at %s is not closed. Close it"
                .formatted(token.isComment() ? "comment" : "quote", placeInInput(at)));
      }
      boolean isBlanked = token.is(";") || token.isComment() && !isSafeHint(token.text());
      sent.append(isBlanked ? " ".repeat(token.text().length()) : token.text());
      if (token.is(";")) {
        ended = !tokens.isEmpty();
      } else if (token.isCode()) {
        depth -= token.is(")") ? 1 : 0;
        tokens.add(new Token(token.text(), token.unquoted(), depth, at));
        depth += token.is("(") ? 1 : 0;
      }
      at = token.end();
    }
    return input.length();
  }

  /** Whether a comment is a hint that ends in the same place for the server. */
  private static boolean isSafeHint(String comment) {
    return HINT.matcher(comment).matches() && !SqlLexer.SERVER.tokenAt(comment, 0).isUnclosed();
  }

  private static SfException invalid(String problem) {
    return new SfException(ErrorCode.CONFIG_INVALID_VALUE, problem + "; nothing was sent.");
  }

  /** The text for the server. */
  String sent() {
    return sent.toString().stripTrailing();
  }

  /** Whether it only reads. */
  boolean isQuery() {
    return QUERIES.contains(tokens.get(0).word()) && loggedIn().isEmpty();
  }

  boolean isAlter() {
    return tokens.get(0).word().equals("alter");
  }

  boolean isUpdate() {
    List<String> words = outerWords();
    return words.indexOf("update") == 0
        || words.indexOf("with") == 0 && words.contains("update") && !words.contains("insert");
  }

  /** Whether it is an INSERT of a query's rows, which the server commits in batches. */
  boolean insertsInBatches() {
    List<String> words = outerWords();
    int insert = words.indexOf("insert");
    return (insert == 0 || insert > 0 && words.indexOf("with") == 0)
        && words.indexOf("atomic") != insert + 1
        && !String.join(" ", clause()).matches("(?is)(\\( \\) )?values\\b.*");
  }

  /** Whether it begins with these words, which are in lower case. */
  boolean beginsWith(String... words) {
    return Collections.indexOfSubList(outerWords(), List.of(words)) == 0;
  }

  private List<String> outerWords() {
    return tokens.stream().filter(token -> token.depth == 0).map(Token::word).toList();
  }

  /** The tables that apply this statement later, if they have a WAL. */
  List<String> loggedIn() {
    return isAlter() && UNLOGGED.matcher(String.join(" ", clause())).lookingAt()
        ? List.of()
        : target().tables;
  }

  /** The tokens after the name of the table that it changes, outside parentheses, in lower case. */
  List<String> clause() {
    return target().clause;
  }

  /** The text after its outer WHERE, up to any WITH; empty if there is none. */
  Optional<String> condition() {
    List<Token> outer =
        tokens.stream()
            .filter(token -> token.depth == 0)
            .dropWhile(token -> !token.word().equals("where"))
            .toList();
    int end =
        outer.stream()
            .filter(token -> token.word().equals("with"))
            .mapToInt(token -> token.at - start)
            .findFirst()
            .orElse(sent.length());
    return outer.stream()
        .findFirst()
        .map(where -> sent.substring(where.at - start + where.text.length(), end));
  }

  /** The text after the first use of a keyword outside parentheses; empty if there is none. */
  String after(String word) {
    return tokens.stream()
        .filter(token -> token.depth == 0 && token.word().equals(word))
        .findFirst()
        .map(found -> sent.substring(found.at - start + found.text.length()))
        .orElse("");
  }

  /** The tables that a statement changes, and its {@link StatementText#clause}. */
  record Target(List<String> tables, List<String> clause) {}

  Target target() {
    List<Token> outer = tokens.stream().filter(token -> token.depth == 0).toList();
    List<String> words = outer.stream().map(Token::word).toList();
    int before =
        switch (tokens.get(0).word()) {
          case "insert", "update", "with" ->
              words.contains("insert") ? words.indexOf("into") : words.indexOf("update");
          case "alter", "truncate" ->
              words.indexOf(words.indexOf("materialized") == 1 ? "view" : "table");
          case "create" -> words.contains("as") ? words.indexOf("table") : -1;
          default -> -1;
        };
    if (before < 0) {
      return new Target(List.of(), List.of());
    }
    int at = before + 1;
    while (at < words.size() && words.get(at).matches("if|not|exists|only")) {
      at++;
    }
    List<String> names = new ArrayList<>();
    while (at < outer.size()) {
      int end = endOfName(outer, at);
      String name =
          outer.subList(at, end).stream().map(Token::unquoted).collect(Collectors.joining());
      names.add(end == at + 1 ? name : name.replaceFirst("(?i)^public\\.", ""));
      at = end;
      if (at == words.size() || !words.get(at).equals(",")) {
        break;
      }
      at++;
    }
    return new Target(names, words.subList(Math.min(at, words.size()), words.size()));
  }

  /** A name may have dots. */
  private static int endOfName(List<Token> outer, int at) {
    int end = at + 1;
    while (end + 1 < outer.size() && outer.get(end).text.equals(".")) {
      end += 2;
    }
    return end;
  }

  /** The words and names outside parentheses, without quotes and in lower case. */
  List<String> outerNames() {
    List<Token> outer = tokens.stream().filter(token -> token.depth <= 0).toList();
    List<String> names = new ArrayList<>();
    for (int at = 0, end; at < outer.size(); at = end) {
      end = endOfName(outer, at);
      names.add(foldedName(outer.subList(at, end)));
    }
    return names;
  }

  /** As {@link #outerNames}, for what follows FROM or JOIN at any depth. */
  List<String> namesAfterFrom() {
    List<String> names = new ArrayList<>();
    for (int at = 1; at < tokens.size(); at++) {
      Token before = tokens.get(at - 1);
      boolean isName = !tokens.get(at).text.equals("(");
      if (isName && before.word().matches("from|join")) {
        names.add(foldedName(tokens.subList(at, endOfName(tokens, at))));
      }
    }
    return names.stream().distinct().toList();
  }

  /**
   * As {@link #namesAfterFrom}, for the subqueries alone. Leaves out the argument of a function
   * such as {@code extract}, and the names that WITH defines.
   */
  List<String> namesInSubqueries() {
    List<String> all = normalized();
    Set<Integer> selecting = new HashSet<>(); // the depths whose open parenthesis has a SELECT
    List<String> names = new ArrayList<>();
    for (int at = 0; at + 1 < tokens.size(); at++) {
      Token token = tokens.get(at);
      if (token.text.equals("(")) {
        selecting.remove(token.depth + 1);
      } else if (token.word().equals("select") && token.depth > 0) {
        selecting.add(token.depth);
      } else if (token.word().matches("from|join") && selecting.contains(token.depth)) {
        names.add(foldedName(tokens.subList(at + 1, endOfName(tokens, at + 1))));
      }
    }
    names.removeIf(
        name -> name.equals("(") || Collections.indexOfSubList(all, List.of(name, "as", "(")) >= 0);
    return names.stream().distinct().toList();
  }

  private static String foldedName(List<Token> parts) {
    String name = parts.stream().map(Token::unquoted).collect(Collectors.joining());
    return name.toLowerCase(Locale.ROOT).replaceFirst("^public\\.", "");
  }

  /**
   * The tokens in a form that ignores layout, comments, enclosing parentheses, and the case and
   * quotes of names. Text literals stay as they are, and so does 1M, because 1m is a minute.
   */
  List<String> normalized() {
    int last = tokens.size() - 1;
    boolean enclosed =
        last > 0
            && tokens.get(0).text.equals("(")
            && tokens.subList(1, last).stream().allMatch(token -> token.depth > 0);
    return (enclosed ? tokens.subList(1, last) : tokens)
        .stream()
            .map(token ->
                token.text.startsWith("'") || token.text.matches("\\d+M")
                    ? token.text
                    : token.unquoted().toLowerCase(Locale.ROOT))
            .toList();
  }

  /** Whether it has this keyword, given in lower case, at any depth. */
  boolean contains(String word) {
    return tokens.stream().anyMatch(token -> token.word().equals(word));
  }

  /** Whether it may contain a password or a token. No part of such a statement is shown. */
  boolean hasSecret() {
    return SECRET.matcher(text).find() || SECRET.matcher(sent).find();
  }

  /** Removes from a server's message each word and value of a statement that has a secret. */
  String masked(String message) {
    if (!hasSecret()) {
      return message;
    }
    String masked = message;
    // The server may split a value elsewhere than here, so each run of letters counts by itself.
    List<String> parts = new ArrayList<>();
    for (Token token : tokens.subList(Math.min(2, tokens.size()), tokens.size())) {
      parts.add(token.unquoted());
      parts.addAll(List.of(token.text.split("[^\\p{L}\\p{N}]+")));
    }
    parts.sort(Comparator.comparingInt(String::length).reversed());
    for (String part : parts) {
      if (part.codePoints().anyMatch(Character::isLetterOrDigit)
          && !part.matches("(?i)with|password")) {
        String alone = "(?iu)(?<![\\p{L}\\p{N}])" + Pattern.quote(part) + "(?![\\p{L}\\p{N}])";
        masked = masked.replaceAll(alone, "***");
      }
    }
    return masked;
  }

  /** The line and column of an index, both from 1. */
  String place(int position) {
    return placeInInput(start + Math.min(position, text.length()));
  }

  private String placeInInput(int at) {
    Matcher ends = LINE_END.matcher(input).region(0, at);
    int line = 1;
    int lineStart = 0;
    for (; ends.find(); line++) {
      lineStart = ends.end();
    }
    return "line %s, column %s".formatted(line, input.codePointCount(lineStart, at) + 1);
  }

  /** The SQL around an index, on one line. {@code clean} sees the text before it is shortened. */
  String marked(int position, UnaryOperator<String> clean) {
    int at = Math.min(position, sent.length());
    String before = clean.apply(sent.substring(0, at)).replaceAll("\\s+", " ").stripLeading();
    String after = clean.apply(sent.substring(at)).replaceAll("\\s+", " ").stripTrailing();
    if (before.codePointCount(0, before.length()) > CONTEXT) {
      before = "..." + before.substring(before.offsetByCodePoints(before.length(), -CONTEXT));
    }
    if (after.codePointCount(0, after.length()) > CONTEXT) {
      after = after.substring(0, after.offsetByCodePoints(0, CONTEXT)) + "...";
    }
    return before + ">>>" + after;
  }
}
