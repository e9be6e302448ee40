package io.redpoll.platform.tls;

import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.Date;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/// A certificate that keeps only its bytes. Safe for any thread.
///
/// Handshakes and sessions keep all certificates of a peer, and a parsed one can take 70 times its bytes. The JDK
/// caches the parsed form for a while, so it seldom parses the bytes again.
final class CompactCertificate extends X509Certificate {
    private static final long serialVersionUID = 1;

    private final byte[] derBytes;

    /// @param derBytes bytes that the JDK has parsed before; not copied
    CompactCertificate(byte[] derBytes) {
        this.derBytes = derBytes;
    }

    private X509Certificate parse() {
        try {
            return BoundedCertificateFactory.parseTrusted(derBytes);
        } catch (CertificateException invalid) {
            throw new IllegalStateException(invalid);
        }
    }

    @Override
    public byte[] getEncoded() {
        return derBytes.clone();
    }

    @Override
    public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
        parse().checkValidity();
    }

    @Override
    public void checkValidity(Date date) throws CertificateExpiredException, CertificateNotYetValidException {
        parse().checkValidity(date);
    }

    @Override
    public int getVersion() {
        return parse().getVersion();
    }

    @Override
    public BigInteger getSerialNumber() {
        return parse().getSerialNumber();
    }

    @Override
    @SuppressWarnings("deprecation")
    public Principal getIssuerDN() {
        return parse().getIssuerDN();
    }

    @Override
    @SuppressWarnings("deprecation")
    public Principal getSubjectDN() {
        return parse().getSubjectDN();
    }

    @Override
    public X500Principal getIssuerX500Principal() {
        return parse().getIssuerX500Principal();
    }

    @Override
    public X500Principal getSubjectX500Principal() {
        return parse().getSubjectX500Principal();
    }

    @Override
    public Date getNotBefore() {
        return parse().getNotBefore();
    }

    @Override
    public Date getNotAfter() {
        return parse().getNotAfter();
    }

    @Override
    public byte[] getTBSCertificate() throws CertificateEncodingException {
        return parse().getTBSCertificate();
    }

    @Override
    public byte[] getSignature() {
        return parse().getSignature();
    }

    @Override
    public String getSigAlgName() {
        return parse().getSigAlgName();
    }

    @Override
    public String getSigAlgOID() {
        return parse().getSigAlgOID();
    }

    @Override
    public byte[] getSigAlgParams() {
        return parse().getSigAlgParams();
    }

    @Override
    public boolean[] getIssuerUniqueID() {
        return parse().getIssuerUniqueID();
    }

    @Override
    public boolean[] getSubjectUniqueID() {
        return parse().getSubjectUniqueID();
    }

    @Override
    public boolean[] getKeyUsage() {
        return parse().getKeyUsage();
    }

    @Override
    public int getBasicConstraints() {
        return parse().getBasicConstraints();
    }

    @Override
    public PublicKey getPublicKey() {
        return parse().getPublicKey();
    }

    @Override
    public void verify(PublicKey key)
            throws CertificateException, NoSuchAlgorithmException, InvalidKeyException, NoSuchProviderException,
                    SignatureException {
        parse().verify(key);
    }

    @Override
    public void verify(PublicKey key, String provider)
            throws CertificateException, NoSuchAlgorithmException, InvalidKeyException, NoSuchProviderException,
                    SignatureException {
        parse().verify(key, provider);
    }

    @Override
    public boolean hasUnsupportedCriticalExtension() {
        return parse().hasUnsupportedCriticalExtension();
    }

    @Override
    public Set<String> getCriticalExtensionOIDs() {
        return parse().getCriticalExtensionOIDs();
    }

    @Override
    public Set<String> getNonCriticalExtensionOIDs() {
        return parse().getNonCriticalExtensionOIDs();
    }

    @Override
    public byte[] getExtensionValue(String oid) {
        return parse().getExtensionValue(oid);
    }

    @Override
    public String toString() {
        return parse().toString();
    }
}
