package io.kumki.restapi.http;

/** Aborts a request with the given answer. */
public final class Refusal extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient Answer answer;

    public Refusal(Answer answer) {
        super("answered with status " + answer.status(), null, false, false);
        this.answer = answer;
    }

    public static Refusal text(int status, String text) {
        return new Refusal(Answer.text(status, text));
    }

    public static Refusal page(int status, String explanation) {
        return new Refusal(Answer.page(status, explanation));
    }

    public Answer answer() {
        return answer;
    }
}
