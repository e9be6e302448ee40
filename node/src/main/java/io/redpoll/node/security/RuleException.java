package io.redpoll.node.security;

/// Thrown for an invalid ACL rule. The message is that of Redis.
public final class RuleException extends Exception {
    static final String SYNTAX_ERROR_MESSAGE = "Syntax error";
    static final String UNKNOWN_COMMAND_MESSAGE = "Unknown command or category name in ACL";

    RuleException(String reason) {
        super(reason, null, false, false);
    }

    /// What is wrong with the rule.
    public String reason() {
        return String.valueOf(getMessage());
    }

    static RuleException syntaxError() {
        return new RuleException(SYNTAX_ERROR_MESSAGE);
    }
}
