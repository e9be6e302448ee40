package io.redpoll.node.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.AlgorithmParametersSpi;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;
import java.util.List;
import java.util.Map;

/// Refuses certificates with long parameters of RSASSA-PSS or OAEP, and leaves all other work to the JDK.
///
/// These parameters name a hash algorithm, which may have parameters again. The JDK copies them at each level, so a
/// crafted certificate of 32 KB takes 45 MB of heap before any trust manager sees it.
final class NestedParametersLimit extends Provider {
    private static final long serialVersionUID = 1;
    private static final String TYPE = "AlgorithmParameters";

    /// Real parameters have about 60 bytes.
    private static final int BYTES_MAX = 256;

    private NestedParametersLimit() {
        super("RedpollNestedParametersLimit", "1", "limits the size of algorithm parameters");
        for (var algorithm : List.of("RSASSA-PSS", "OAEP")) {
            var parser = Security.getProviders(TYPE + "." + algorithm)[0];
            putService(new Service(this, TYPE, algorithm, Limited.class.getName(), List.of(), Map.of()) {
                @Override
                public Object newInstance(Object unused) throws NoSuchAlgorithmException {
                    return new Limited(AlgorithmParameters.getInstance(algorithm, parser));
                }
            });
        }
    }

    /// Applies the limit to the whole process. Further calls have no effect.
    static void install() {
        Security.insertProviderAt(new NestedParametersLimit(), 1);
    }

    private static final class Limited extends AlgorithmParametersSpi {
        private final AlgorithmParameters parameters;

        Limited(AlgorithmParameters parameters) {
            this.parameters = parameters;
        }

        @Override
        protected void engineInit(byte[] encoded) throws IOException {
            if (encoded.length > BYTES_MAX) {
                throw new IOException("the parameters of " + parameters.getAlgorithm() + " are too long");
            }
            parameters.init(encoded);
        }

        @Override
        protected void engineInit(byte[] encoded, String format) throws IOException {
            engineInit(encoded); // the JDK knows only ASN.1
        }

        @Override
        protected void engineInit(AlgorithmParameterSpec spec) throws InvalidParameterSpecException {
            parameters.init(spec);
        }

        @Override
        protected <T extends AlgorithmParameterSpec> T engineGetParameterSpec(Class<T> type)
                throws InvalidParameterSpecException {
            return parameters.getParameterSpec(type);
        }

        @Override
        protected byte[] engineGetEncoded() throws IOException {
            return parameters.getEncoded();
        }

        @Override
        protected byte[] engineGetEncoded(String format) throws IOException {
            return parameters.getEncoded(format);
        }

        @Override
        protected String engineToString() {
            return String.valueOf(parameters);
        }
    }
}
