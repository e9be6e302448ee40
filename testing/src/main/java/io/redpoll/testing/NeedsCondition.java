package io.redpoll.testing;

import static java.util.stream.Collectors.joining;

import java.util.Arrays;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/// Skips a test that has [Needs] in the default tier, and gives them as the reason.
final class NeedsCondition implements ExecutionCondition {
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), Needs.class)
                .filter(needs -> !Tier.current().includes(Tier.CI))
                .map(needs -> Arrays.stream(needs.value()).map(Need::toString).collect(joining(", and ")))
                .map(needs -> ConditionEvaluationResult.disabled("needs " + needs))
                .orElse(ConditionEvaluationResult.enabled("is in this tier"));
    }
}
